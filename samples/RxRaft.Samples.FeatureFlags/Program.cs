using FeatureFlags;

// A deployment configures one replica. Without that configuration, this is a demo on one machine.
var settings = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(args).Build();
var replica = settings.GetValue<int?>("Replica");
if (replica is null && settings["Raft:Listen"] is null) return await LocalReplicas.RunAllAsync(args);

await using var app = FlagService.Create(replica is { } id ? [.. LocalReplicas.GetSettings(id), .. args] : args);
if (settings["StopWithParent"] is not null)
    _ = Console.OpenStandardInput().CopyToAsync(Stream.Null).ContinueWith(_ => app.Lifetime.StopApplication(), TaskScheduler.Default);
await app.RunAsync();
return Environment.ExitCode;
