package io.actd.extensions.registry.dns;

import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/** Builds queries and reads responses. */
public final class Messages {
    private Messages() {}

    public static Message question(String name, int type) {
        return Message.newQuery(Record.newRecord(Name.fromConstantString(name + "."), type, DClass.IN));
    }

    /** Returns the data of the answer section, sorted. */
    public static List<String> answers(Message response) {
        return response.getSection(Section.ANSWER).stream()
                .map(Record::rdataToString)
                .sorted()
                .toList();
    }
}
