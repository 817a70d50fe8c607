using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Storage;

namespace RxRaft.Releases.Writer;

/// <summary>Writes and reads the tables of Orleans through its providers. The silo is not started, so it changes nothing.</summary>
internal sealed class OrleansTables : IAsyncDisposable
{
    private const string StateName = "cart";

    private static readonly DateTime Start = new(2026, 3, 4, 5, 6, 7, DateTimeKind.Utc);

    private readonly IHost silo;

    public OrleansTables(IPEndPoint node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var raft = builder.Services.AddRaftClient(client => ShopClient.Configure(client, node));
        builder.UseOrleans(orleans => orleans
            .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = ("blue", "shop"))
            .Configure<EndpointOptions>(endpoints => endpoints.AdvertisedIPAddress = IPAddress.Loopback)
            .UseRaftClustering(raft));
        silo = builder.Build();
    }

    private IMembershipTable Membership => silo.Services.GetRequiredService<IMembershipTable>();

    private IReminderTable Reminders => silo.Services.GetRequiredService<IReminderTable>();

    private IGrainStorage Grains => silo.Services.GetRequiredKeyedService<IGrainStorage>(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME);

    public async Task WriteRoundAsync(int round)
    {
        await WriteSiloAsync(round);

        var reminder = new ReminderEntry
        {
            GrainId = GetGrain(round),
            ReminderName = "rappel é",
            StartAt = Start.AddDays(round),
            Period = TimeSpan.FromMinutes(round),
        };
        await Reminders.UpsertRow(reminder, CancellationToken.None);

        var cart = new GrainState<List<string>>(["thé"]);
        await Grains.WriteStateAsync(StateName, GetGrain(round), cart);
        cart.State = ["thé", $"咖啡 {round}"];
        await Grains.WriteStateAsync(StateName, GetGrain(round), cart);
    }

    public async Task<object> ReadSilosAsync()
    {
        var table = await Membership.ReadAllAsync();
        var rows = table.Members.Select(row => DescribeSilo(row.Item1, eTag: row.Item2));
        return new { table.Version.Version, table.Version.VersionEtag, Rows = rows };
    }

    /// <remarks>It asks for each grain, so that a changed key or hash would lose the row.</remarks>
    public async Task<object> ReadGrainAsync(int round)
    {
        var cart = new GrainState<List<string>>();
        await Grains.ReadStateAsync(StateName, GetGrain(round), cart);
        var table = await Reminders.ReadRows(GetGrain(round), CancellationToken.None);
        var reminders = table.Reminders
            .Select(row => new { Grain = $"{row.GrainId}", row.ReminderName, row.StartAt, row.Period, row.ETag });
        return new { cart.State, cart.ETag, Reminders = reminders };
    }

    public ValueTask DisposeAsync() => ((IAsyncDisposable)silo).DisposeAsync();

    private static GrainId GetGrain(int round) => GrainId.Create("customer", $"zoë-{round}");

    /// <remarks>The addresses are reserved for documentation (RFC 5737). Nothing connects to them.</remarks>
    private static SiloAddress GetSilo(int number) => SiloAddress.New(IPAddress.Parse($"192.0.2.{number}"), 11_111, generation: number);

    private static object DescribeSilo(MembershipEntry silo, string eTag) => new
    {
        Address = silo.SiloAddress.ToParsableString(),
        silo.Status,
        silo.SiloName,
        silo.HostName,
        silo.RoleName,
        silo.ProxyPort,
        silo.UpdateZone,
        silo.FaultZone,
        silo.StartTime,
        silo.IAmAliveTime,
        Suspicions = silo.SuspectTimes?.Select(vote => new { By = vote.Item1.ToParsableString(), At = vote.Item2 }),
        ETag = eTag,
    };

    private async Task WriteSiloAsync(int round)
    {
        var entry = new MembershipEntry
        {
            SiloAddress = GetSilo(round),
            Status = round == 1 ? SiloStatus.Dead : SiloStatus.Active,
            SiloName = $"silo {round}",
            HostName = $"host-{round}",
            RoleName = "web",
            ProxyPort = 30_000,
            UpdateZone = round,
            FaultZone = 2 * round,
            StartTime = Start,
            IAmAliveTime = Start,
        };
        entry.AddSuspector(GetSilo(round + 1), Start.AddSeconds(round));
        var table = await Membership.ReadAllAsync();
        if (!await Membership.InsertRowAsync(entry, table.Version.Next())) throw new InvalidOperationException("The silo was refused.");

        entry.IAmAliveTime = Start.AddMinutes(round);
        await Membership.UpdateIAmAliveAsync(entry);
    }
}
