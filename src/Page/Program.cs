using Microsoft.AspNetCore.Components.WebAssembly.Hosting;
using Reference.Page;

var builder = WebAssemblyHostBuilder.CreateDefault(args);
builder.RootComponents.Add<App>("#app");
await builder.Build().RunAsync();
