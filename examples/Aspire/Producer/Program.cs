using Confluent.Kafka;

using var producer = new ProducerBuilder<Null, int>(new ProducerConfig
{
    BootstrapServers = Environment.GetEnvironmentVariable("ConnectionStrings__kafka"),
    EnableIdempotence = true,
}).Build();

for (var order = 1; ; order++)
{
    await producer.ProduceAsync("orders", new() { Value = order });
    await Task.Delay(20);
}
