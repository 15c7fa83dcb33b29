using System.Buffers.Binary;
using System.Text;
using Reference.Commands;
using Reference.Coordination;
using Reference.Ensemble.Import;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Imports files in Apache's format that a test can't make a real ZooKeeper write.</summary>
[Trait("Rule", "COORD-IMPORT-2")]
public sealed class ImportedFiles : IDisposable
{
    private const int Create = 1, OpenSession = -10, CloseSession = -11;

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData(0x8000004b7da70000), InlineData(0xff00004b7da70000), InlineData(0xff00004b7da70001)]
    [InlineData(0xff00014b7da70000), InlineData(0xff00ab4b7da70000), InlineData(0x8000000000002710)]
    [InlineData(0xff00000000000000)]
    public void The_znode_of_a_session_stays_ephemeral_whatever_its_id_looks_like(ulong id)
    {
        var session = (long)id;
        PutSnapshot(0, [session], ("/old", session));
        PutLog(1, Transaction(1, session, Create, Ephemeral("/new")));

        var tree = Read().Tree;

        Assert.All(["/old", "/new"],
            path => Assert.Equal((0, session), (tree.Find(path)!.TtlMs, tree.Find(path)!.Stat.EphemeralOwner)));
        Assert.Equal(["/new", "/old"], tree.Ephemerals[new(session)]);

        PutLog(2, Transaction(2, session, CloseSession, []));
        Assert.Equal((null, null), (Read().Tree.Find("/old"), Read().Tree.Find("/new")));
    }

    [Fact]
    public async Task The_first_leader_ends_a_session_of_server_255_and_deletes_its_znode()
    {
        var session = unchecked((long)0xff00004b7da70000);
        PutSnapshot(0, []);
        PutLog(1, Transaction(1, session, OpenSession, Int(1)), Transaction(2, session, Create, Ephemeral("/e")));
        Assert.Equal(0, await Root.RunAsync(["import", "--from", _folder.Path, "--to", _folder.At("new")]));

        await using var server = new ConfiguredServer(_folder.At("new"));

        await server.ServingAsync();
        await ConfiguredServer.UntilAsync(() => server.Server.Status.Service.Tree.Find("/e") is null);
    }

    [Theory]
    [InlineData(0xff00000000003039, 12345), InlineData(0xff0000ffffffffff, Node.MaxTtlMs)]
    [InlineData(0x8000000000003039, 12345), InlineData(0x800000009a7ec800, 2_592_000_000)]
    [InlineData(0x8000004b7da70000, 0), InlineData(0xff00ab4b7da70000, 0), InlineData(0x0100004b7da70000, 0)]
    public void An_ephemeral_owner_without_a_session_is_imported_as_a_TTL_only_if_it_encodes_one(
        ulong owner, long ttlMs)
    {
        PutSnapshot(0, [], ("/n", (long)owner), ("/container", long.MinValue));
        PutLog(1);

        var tree = Read().Tree;

        Assert.Equal((ttlMs, ttlMs == 0), (tree.Find("/n")!.TtlMs, tree.Find("/n")!.IsEphemeral));
        Assert.True(tree.Find("/container")!.IsContainer);
    }

    [Theory, InlineData("snapshot.1"), InlineData("snapshot.1.gz"), InlineData("snapshot.1.snappy")]
    [InlineData("snapshot.200000000"), InlineData("log.2"), InlineData("currentEpoch.tmp")]
    [InlineData("snapshot.2.tmp")]
    public void An_empty_file_that_a_crash_has_left_is_passed_over(string name)
    {
        PutSnapshot(0, [7]);
        PutLog(1, Transaction(1, 7, Create, Ephemeral("/e")));
        File.WriteAllBytes(_folder.At(name), []);

        Assert.NotNull(Read().Tree.Find("/e"));
    }

    [Fact]
    public void A_refused_import_succeeds_with_the_option_that_its_error_message_suggests()
    {
        PutSnapshot(0, [7]);
        Assert.Contains("--without-log", Assert.Throws<UserError>(() => Read()).Message);
        Assert.Single((Source with { MayLackLog = true }).Read(_warnings.Add).Sessions);

        PutLog(1, Transaction(1, 7, Create, [.. Ephemeral("/e"), .. Int(2), .. Long(123)]));
        Assert.Contains("--ignore-digest", Assert.Throws<UserError>(() => Read()).Message);
        Assert.NotNull((Source with { IgnoresDigest = true }).Read(_warnings.Add).Tree.Find("/e"));
    }

    [Fact, Trait("Rule", "COORD-IMPORT-1")]
    public void Importing_a_standalone_server_reports_its_last_zxid_and_continues_in_epoch_1()
    {
        PutSnapshot(0x55, [7]);
        PutLog(0x56, Transaction(0x56, 7, Create, Ephemeral("/e")));

        var state = Source.Read(_warnings.Add, out var lastZxid);

        Assert.Equal((0x56, 0x100000000), (lastZxid, state.LastZxid));
    }

    public void Dispose() => _folder.Dispose();

    private ApacheFolder Source => new(_folder.Path, _folder.Path);

    private ServiceState Read() => Source.Read(_warnings.Add);

    private void PutSnapshot(long zxid, long[] sessions, params (string Path, long Owner)[] znodes)
    {
        byte[] bytes =
        [
            .. Header("ZKSN"), .. Int(sessions.Length), .. sessions.SelectMany(id => Long(id).Concat(Int(60_000))),
            .. Int(0), .. znodes.Prepend((Path: "", Owner: 0)).SelectMany(znode => (byte[])
                [.. Text(znode.Path), .. Int(0), .. Long(-1), .. new byte[44], .. Long(znode.Owner), .. Long(0)]),
            .. Text("/"),
        ];
        File.WriteAllBytes(_folder.At($"snapshot.{zxid:x}"), [.. bytes, .. Checksum(bytes), .. Text("/")]);
    }

    private void PutLog(long zxid, params byte[][] transactions) => File.WriteAllBytes(_folder.At($"log.{zxid:x}"),
    [
        .. Header("ZKLG"),
        .. transactions.SelectMany(bytes => (byte[])[.. Checksum(bytes), .. Int(bytes.Length), .. bytes, (byte)'B']),
        .. new byte[100],
    ]);

    private static byte[] Transaction(long zxid, long session, int opcode, byte[] fields) =>
        [.. Long(session), .. Int(0), .. Long(zxid), .. Long(1), .. Int(opcode), .. fields];

    private static byte[] Ephemeral(string path) =>
        [.. Text(path), .. Int(0), .. Int(1), .. Int(31), .. Text("world"), .. Text("anyone"), 1, .. Int(1)];

    private static byte[] Header(string letters) => [.. Encoding.ASCII.GetBytes(letters), .. Int(2), .. Long(0)];

    private static byte[] Checksum(byte[] bytes) => Long(Adler32.Of(Adler32.Start, bytes));

    private static byte[] Text(string text) => [.. Int(text.Length), .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Int(int value) => Long(value)[sizeof(int)..];

    private static byte[] Long(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}
