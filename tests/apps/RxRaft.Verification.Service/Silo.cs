using System.Net;

namespace RxRaft.Verification.Service;

/// <summary>A stored text.</summary>
internal interface INote : IGrainWithStringKey
{
    /// <summary>Stores a text unless it is null. Returns the stored one and the cluster of the grain's silo, as text@cluster.</summary>
    Task<string> ExchangeAsync(string? text);
}

/// <summary>An Orleans silo behind HTTP. All silos have the default <c>ClusterId</c>, whatever their RxRaft cluster is.</summary>
internal static class Silo
{
    /// <summary>Enough that each silo gets some of them.</summary>
    private const int NotesPerTopic = 30;

    public static WebApplication Build(WebApplicationBuilder builder)
    {
        var port = builder.Configuration.GetValue<int>("SiloPort");
        var raft = builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, port, gatewayPort: 0).UseRaftClustering(raft));
        builder.Services.AddHealthChecks().AddRaftReadiness();
        builder.UseRaftEarlyStart();

        var app = builder.Build();
        app.MapGet("/silos", (IClusterMembershipService membership) => string.Join(' ', membership.CurrentSnapshot.Members.Values
            .Where(member => member.Status == SiloStatus.Active).Select(member => member.Name).Order()));
        app.Map("/notes/{topic}", async (IGrainFactory grains, string topic, string? text) =>
        {
            var notes = Enumerable.Range(0, NotesPerTopic).Select(number => grains.GetGrain<INote>($"{topic}-{number}"));
            return string.Join(' ', (await Task.WhenAll(notes.Select(note => note.ExchangeAsync(text)))).Distinct().Order());
        });
        return app;
    }
}

internal sealed class Note([PersistentState("text")] IPersistentState<List<string>> texts, IConfiguration configuration) : Grain, INote
{
    public async Task<string> ExchangeAsync(string? text)
    {
        if (text is not null)
        {
            texts.State = [text];
            await texts.WriteStateAsync();
        }

        return $"{texts.State.FirstOrDefault("nothing")}@{configuration["Raft:Cluster"]}";
    }
}
