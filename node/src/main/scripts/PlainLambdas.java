import static java.lang.constant.ConstantDescs.CD_CallSite;
import static java.lang.constant.ConstantDescs.CD_MethodHandle;
import static java.lang.constant.ConstantDescs.CD_MethodType;

import module java.base;
import java.lang.classfile.Attributes;

/**
 * Copies the Scala classes that make lambdas into one jar, with lambdas that can not be serialized: the AOT cache leaves serializable
 * ones out (findings/aot-cache-leaves-out-scala-lambdas.sh). A member never uses Java serialization. Needs JDK 25.
 *
 * <p>Arguments: the jar to write, and the class path.
 */
final class PlainLambdas {
    private static final DirectMethodHandleDesc PLAIN = ConstantDescs.ofCallsiteBootstrap(
            ClassDesc.of(LambdaMetafactory.class.getName()),
            "metafactory",
            CD_CallSite,
            CD_MethodType,
            CD_MethodHandle,
            CD_MethodType);

    public static void main(String[] args) throws IOException {
        var seen = new HashSet<String>(); // a class hides those of the same name in later jars
        try (var out = new ZipOutputStream(new BufferedOutputStream(new FileOutputStream(args[0])))) {
            out.setLevel(Deflater.BEST_SPEED);
            for (var path : args[1].split(File.pathSeparator)) {
                try (var jar = new ZipFile(path)) {
                    for (var entry : jar.stream().toList()) {
                        var name = entry.getName();
                        boolean isScala = name.startsWith("scala/") || name.startsWith("org/apache/pekko/");
                        if (!isScala || !name.endsWith(".class") || !seen.add(name)) continue;
                        var model = ClassFile.of().parse(jar.getInputStream(entry).readAllBytes());
                        if (model.constantPool().bootstrapMethodCount() == 0) continue;
                        out.putNextEntry(new ZipEntry(name));
                        out.write(rewritten(model));
                    }
                }
            }
        }
    }

    /** All instructions keep their types, so the stack maps stay as they are. */
    private static byte[] rewritten(ClassModel model) {
        return ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS)
                .transformClass(model, ClassTransform.transformingMethods(PlainLambdas::rewriteMethod));
    }

    private static void rewriteMethod(MethodBuilder method, MethodElement element) {
        if (element instanceof CodeModel body
                && body.elementStream().anyMatch(PlainLambdas::makesFunction)
                && body.elementStream().noneMatch(PlainLambdas::isUnreadable)) {
            method.withCode(code -> {
                body.forEach(part -> rewrite(code, part));
                body.findAttribute(Attributes.stackMapTable())
                        .ifPresent(maps -> code.with(StackMapTableAttribute.of(maps.entries())));
            });
        } else {
            method.with(element);
        }
    }

    private static void rewrite(CodeBuilder code, CodeElement element) {
        if (element instanceof InvokeDynamicInstruction call && makesFunction(call)) {
            var arguments = call.bootstrapArgs().subList(0, 3).toArray(ConstantDesc[]::new);
            code.invokedynamic(DynamicCallSiteDesc.of(PLAIN, call.name().stringValue(), call.typeSymbol(), arguments));
        } else {
            code.with(element);
        }
    }

    /** JDK 25.0.3 reads beyond the end of such a switch, and throws. */
    private static boolean isUnreadable(CodeElement element) {
        return element instanceof TableSwitchInstruction table && table.highValue() == Integer.MAX_VALUE;
    }

    /** Lambdas of other interfaces may need bridge methods. */
    private static boolean makesFunction(CodeElement element) {
        if (!(element instanceof InvokeDynamicInstruction call)) return false;
        var type = call.typeSymbol().returnType().descriptorString();
        return call.bootstrapMethod().methodName().equals("altMetafactory")
                && (type.startsWith("Lscala/Function") || type.startsWith("Lscala/runtime/java8/"));
    }
}
