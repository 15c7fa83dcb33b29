namespace Reference.Integration.Release;

[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class ReleasedApiTests
{
    [Theory]
    [InlineData("T:Reference.Testing.TestCluster", true)]
    [InlineData("M:Reference.Zab.Peer.#ctor(Reference.Zab.PeerSettings)", true)]
    [InlineData("M:Reference.Zab.Durable.get_New", true)]
    [InlineData("M:Reference.Zab.Zxid.op_LessThan(Reference.Zab.Zxid,Reference.Zab.Zxid)", true)]
    [InlineData("M:Reference.Testing.TestCluster.DisposeAsync", true)]
    [InlineData("T:Reference.Checking.IWorld`1", true)]
    [InlineData("M:Reference.Testing.TestServer.Pause", true)]
    [InlineData("M:Reference.Hosting.Posix.Pause(System.Int32,System.Boolean)", false)]
    [InlineData("T:Reference.Wire.Peers.ZabCodec", false)]
    [InlineData("M:Reference.Wire.Peers.Fields.ReadZxid(MessagePack.MessagePackReader@)", false)]
    public async Task The_release_guard_protects_only_what_the_manual_shows(string id, bool isShown) =>
        Assert.Equal(isShown, (await ReleasedApi.ReadAsync()).Contains(id));
}
