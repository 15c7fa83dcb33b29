using Reference.Aspire;

var builder = DistributedApplication.CreateBuilder(args);

var kafka = builder.AddKafkaCluster("kafka").OnResourceReady(async (resource, _, cancellation) =>
{
    var cluster = await resource.GetClusterAsync(cancellation);
    await cluster.CreateTopicAsync("orders");
});
builder.AddProject<Projects.Producer>("producer").WithReference(kafka).WaitFor(kafka);
builder.AddProject<Projects.Consumer>("consumer").WithReference(kafka).WaitFor(kafka);

builder.Build().Run();
