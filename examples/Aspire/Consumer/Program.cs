using Confluent.Kafka;

using var consumer = new ConsumerBuilder<Null, int>(new ConsumerConfig
{
    BootstrapServers = Environment.GetEnvironmentVariable("ConnectionStrings__kafka"),
    GroupId = "warehouse",
    AutoOffsetReset = AutoOffsetReset.Earliest,
}).Build();

consumer.Subscribe("orders");
while (true)
{
    var order = consumer.Consume().Message;
    Console.WriteLine($"order {order.Value} was placed at {order.Timestamp.UtcDateTime:O}");
}
