// Writes the Kubernetes message definitions that io.actd.extensions.inspection.kubernetes.Definitions reads. It needs protoc on the PATH:
//
//	go run . v0.37.2
//
// The result is the descriptor set of the published generated.proto files, plus what only the Go sources say:
//   - The name of a file is its apiVersion, if it has one.
//   - The json_name of a field is its Go JSON tag, with the further options "pointer", "inline" and "unwrap".
package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

const output = "../main/java/io/actd/extensions/inspection/kubernetes/definitions.binpb.gz"

var modules = []string{"k8s.io/api", "k8s.io/apimachinery", "k8s.io/apiextensions-apiserver", "k8s.io/kube-aggregator"}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: go run . VERSION")
	}
	arguments := []string{"--descriptor_set_out=/dev/stdout"}
	directories := map[string]string{}
	for _, module := range modules {
		var download struct{ Dir string }
		check(json.Unmarshal(run("go", "mod", "download", "-json", module+"@"+os.Args[1]), &download))
		arguments = append(arguments, "-I"+module+"="+download.Dir)
		check(fs.WalkDir(os.DirFS(download.Dir), ".", func(file string, _ fs.DirEntry, err error) error {
			if path.Base(file) == "generated.proto" && !strings.Contains(file, "testapigroup") {
				arguments = append(arguments, path.Join(module, file))
				directories[path.Join(module, file)] = path.Join(download.Dir, path.Dir(file))
			}
			return err
		}))
	}
	var set descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(run("protoc", arguments...), &set))
	for _, file := range set.File {
		annotate(file, directories[file.GetName()])
	}
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	must(writer.Write(must(proto.Marshal(&set))))
	check(writer.Close())
	check(os.WriteFile(output, compressed.Bytes(), 0o644))
}

func annotate(file *descriptorpb.FileDescriptorProto, directory string) {
	file.Name, file.Dependency, file.Options = nil, nil, nil
	types := map[string]ast.Expr{}
	for _, source := range must(filepath.Glob(directory + "/*.go")) {
		if strings.HasSuffix(source, "_test.go") || strings.Contains(path.Base(source), "generated") {
			continue
		}
		ast.Inspect(must(parser.ParseFile(token.NewFileSet(), source, nil, 0)), func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				return false
			case *ast.TypeSpec:
				types[node.Name.Name] = node.Type
			case *ast.ValueSpec:
				if node.Names[0].Name == "GroupName" {
					group := must(strconv.Unquote(node.Values[0].(*ast.BasicLit).Value))
					file.Name = proto.String(path.Join(group, path.Base(directory)))
				}
			}
			return true
		})
	}
	for _, message := range file.MessageType {
		for _, field := range message.Field {
			tag := jsonTag(types[message.GetName()], field)
			if tag == "" {
				log.Printf("%s.%s.%s has no JSON tag: check that ProtobufReader converts it, or that the name is right", file.GetPackage(), message.GetName(), field.GetName())
				tag = field.GetName()
			}
			field.JsonName = &tag
		}
	}
}

func jsonTag(goType ast.Expr, field *descriptorpb.FieldDescriptorProto) string {
	if _, isSlice := goType.(*ast.ArrayType); isSlice {
		return field.GetName() + ",unwrap"
	}
	structure, isStruct := goType.(*ast.StructType)
	if !isStruct {
		return ""
	}
	for _, member := range structure.Fields.List {
		if member.Tag == nil {
			continue
		}
		tags := reflect.StructTag(must(strconv.Unquote(member.Tag.Value)))
		wire, tag := strings.Split(tags.Get("protobuf"), ","), tags.Get("json")
		if len(wire) < 2 || wire[1] != strconv.Itoa(int(field.GetNumber())) {
			continue
		}
		unnamed := tag == "" || tag[0] == ','
		_, isPointer := member.Type.(*ast.StarExpr)
		switch {
		case unnamed && member.Names == nil:
			return field.GetName() + ",inline"
		case unnamed || tag == "-":
			return ""
		case isPointer:
			return tag + ",pointer"
		}
		return tag
	}
	return ""
}

func run(program string, arguments ...string) []byte {
	command := exec.Command(program, arguments...)
	command.Stderr = os.Stderr
	return must(command.Output())
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
