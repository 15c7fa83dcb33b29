using Reference.Broker.Cluster;
using Reference.Coordination;
using Reference.Integration.Ensemble;
using Reference.Integration.Hosting;

namespace Reference.Integration.Quotas;

[Trait("Rule", "CTRL-CONFIG-6")]
public sealed class EntityConfigsTests
{
    [Theory]
    [InlineData("users/alice", false), InlineData("users/alice", true)]
    [InlineData("users/alice/clients/app", false), InlineData("ips/::1", true)]
    public async Task A_config_write_retries_if_its_znode_was_deleted_and_recreated_after_the_read(
        string entity, bool deletes)
    {
        using var folder = new TemporaryFolder();
        await using var server = new ConfiguredServer(folder.At("data"));
        await using var late = await server.ConnectAsync();
        await using var other = await server.ConnectAsync();
        await EntityConfigs.WriteAsync(other, entity, config => config.Add("revoked", "1"));
        var replacement = new Lazy<Task>(() => Task.Run(async () =>
        {
            await EntityConfigs.WriteAsync(other, entity, config => config.Clear());
            await EntityConfigs.WriteAsync(other, entity, config => config.Add("new", "1"));
        }));

        await EntityConfigs.WriteAsync(late, entity, config =>
        {
            replacement.Value.Wait();       // between the read and the write
            return deletes ? config.Remove("revoked") : config.Add("quota", "1");
        });

        var (stored, _) = await ConfigZnodes.ReadAsync(other, $"/config/{entity}");
        Assert.Equal(deletes ? ["new"] : ["new", "quota"], stored.Values.Keys);
    }

    [Fact]
    public async Task Retrying_a_config_deletion_removes_the_empty_user_znode_left_by_the_first_attempt()
    {
        using var folder = new TemporaryFolder();
        await using var server = new ConfiguredServer(folder.At("data"));
        await using var client = await server.ConnectAsync();
        foreach (var path in (string[])["", "/users", "/users/alice", "/users/alice/clients"])
            await client.CreateAsync($"/config{path}", Blob.None);

        await EntityConfigs.WriteAsync(client, "users/alice/clients/app", config => config.Clear());

        Assert.Empty(await client.GetChildrenAsync("/config/users"));
    }
}
