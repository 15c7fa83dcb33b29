using Microsoft.AspNetCore.Mvc;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddSingleton<Stock>().AddControllers();
var app = builder.Build();
app.MapPost("/racy", (Order order, Stock stock) => stock.TryTake(order.Count));
app.MapControllers();
app.Run();

public sealed record Order(int Count);

public sealed class Stock
{
    private int _left = 1;

    public bool TryTake(int count)
    {
        if (_left < count) return false;
        _left -= count;
        return true;
    }
}

[ApiController]
public sealed class OrderController(Stock stock) : ControllerBase
{
    [HttpPost("/locked")]
    public async Task<bool> Post(Order order)
    {
        await Task.Yield();
        lock (stock) return stock.TryTake(order.Count);
    }
}
