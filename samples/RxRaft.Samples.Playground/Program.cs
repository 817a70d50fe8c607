using Microsoft.AspNetCore.Components.WebAssembly.Hosting;
using RxRaft;
using RxRaft.Samples.Playground;

LanguageExtStartup.SkipTypeScan();

var builder = WebAssemblyHostBuilder.CreateDefault(args);
builder.RootComponents.Add<App>("#app");
await builder.Build().RunAsync();
