namespace Reference.Worlds.Playground;

/// <summary>Where Apache has recorded the known bugs: in its issue tracker, or in a Kafka Improvement
/// Proposal.</summary>
public static class Tickets
{
    /// <summary>Returns the tickets of a bug, such as ZOOKEEPER-4646. A bug from a paper or a textbook has
    /// none.</summary>
    public static string[] Of(string bug) => Text(bug).Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the address of a ticket. The proposals have one list, because their addresses contain their
    /// titles.</summary>
    public static string LinkTo(string ticket) => ticket.StartsWith("KIP-", StringComparison.Ordinal)
        ? "https://cwiki.apache.org/confluence/display/KAFKA/Kafka+Improvement+Proposals"
        : $"https://issues.apache.org/jira/browse/{ticket}";

    private static string Text(string bug) => bug switch
    {
        "A4" => "ZOOKEEPER-1082",
        "A5" => "ZOOKEEPER-975 ZOOKEEPER-1514",
        "A6" => "ZOOKEEPER-159 ZOOKEEPER-3537",
        "A7" => "ZOOKEEPER-335",
        "A9" => "ZOOKEEPER-4643",
        "A10" => "ZOOKEEPER-1653 ZOOKEEPER-2033",
        "A12" => "ZOOKEEPER-1291",
        "B1" => "ZOOKEEPER-3911 ZOOKEEPER-4394",
        "B2" => "ZOOKEEPER-4646 ZOOKEEPER-4785",
        "B3" => "ZOOKEEPER-2845",
        "B4" => "ZOOKEEPER-1154",
        "B5" => "ZOOKEEPER-1156",
        "B6" => "ZOOKEEPER-1489 ZOOKEEPER-3701",
        "B7" => "ZOOKEEPER-1558",
        "B8" => "ZOOKEEPER-3642",
        "B9" => "ZOOKEEPER-4712",
        "B10" => "ZOOKEEPER-790",
        "B12" => "ZOOKEEPER-1282",
        "B13" => "ZOOKEEPER-1264",
        "C5" => "ZOOKEEPER-2247",
        "C7" => "ZOOKEEPER-1277",
        "C9" => "ZOOKEEPER-1367 ZOOKEEPER-2355 ZOOKEEPER-2926 ZOOKEEPER-4837",
        "C11" => "ZOOKEEPER-1412",
        "C13" => "ZOOKEEPER-1046",
        "C14" => "ZOOKEEPER-1624 ZOOKEEPER-2052",
        "C16" => "ZOOKEEPER-3125 ZOOKEEPER-3249",
        "D1" => "KIP-101",
        "D2" => "KIP-279 KAFKA-6361",
        "D3" => "KIP-320 KAFKA-7395",
        "D4" => "KIP-320",
        "D5" => "KAFKA-7128",
        "D6" => "KIP-497",
        "D8" => "KAFKA-2729 KAFKA-3042",
        "D9" => "KIP-966",
        "D11" => "KIP-207 KAFKA-2334",
        "D13" => "KIP-903 KIP-841 KAFKA-7235",
        "D14" => "KIP-966",
        "D15" => "KAFKA-7415",
        "D16" => "KIP-98",
        "D17" => "KIP-98 KIP-360 KAFKA-7190",
        "D18" => "KAFKA-1546 KAFKA-4485",
        "E1" => "KAFKA-6082 KAFKA-5642",
        "E2" => "KAFKA-7235 KIP-380",
        "E3" => "KIP-570 KAFKA-9539",
        "E5" => "KIP-62",
        "E6" => "KIP-62",
        "E10" => "KAFKA-9752",
        "E12" => "KAFKA-5600",
        "E13" => "KAFKA-1387 KAFKA-7165",
        "E16" => "KIP-858 KIP-966",
        "E28" => "KAFKA-16367",
        "E29" => "KAFKA-19233",
        "E30" => "KAFKA-20601",
        "E31" => "KAFKA-20066 KIP-1251",
        "F1" => "KAFKA-17754",
        "F2" => "KIP-890 KAFKA-14402",
        "F3" => "KIP-890",
        "F4" => "KAFKA-6119",
        "F6" => "KAFKA-5131",
        "F7" => "KAFKA-5351 KAFKA-7519",
        "F8" => "KAFKA-10080",
        "F9" => "KAFKA-16352",
        "F10" => "KAFKA-9144",
        "F11" => "KAFKA-9807",
        "F12" => "KAFKA-5376",
        "F13" => "KAFKA-14055 KAFKA-13727",
        "F14" => "KAFKA-5247",
        "F15" => "KAFKA-17507",
        "F16" => "KIP-447 KAFKA-9365",
        "F22" => "KIP-1228",
        "G1" => "ZOOKEEPER-261",
        _ => "",
    };
}
