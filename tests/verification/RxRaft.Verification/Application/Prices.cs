using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Settings, as in guides/settings.md. The processes count one up with compare-and-set, and others may get a typo.</summary>
internal sealed class Prices(Shop shop)
{
    private const string Valid = "1000", Invalid = "1,000", OfferKey = "Prices:Offer";

    /// <summary>All processes have options with the first key, and only clients have options with the second.</summary>
    private const string SharedKey = "Limits:MaxItems", ClientKey = "Quotas:MaxItems";

    private readonly Acknowledgements changes = new(shop, "one compare-and-set wins");
    private readonly Dictionary<SwarmProcess, (long Price, int DataLossCount)> minimums = [];
    private readonly Dictionary<string, string> wanted = new() { [SharedKey] = Valid, [ClientKey] = Valid };
    private TimeSpan invalidAt;

    public static void AddTo(Shop shop) => new Prices(shop).AddRules();

    private void AddRules()
    {
        shop.Register((process, raft) =>
        {
            minimums[process] = (changes.Highest, shop.DataLossCount);
            raft.AddSettings().Services.AddOptions<PriceOptions>().BindConfiguration("Prices");
            raft.Services.AddOptions<LimitOptions>().BindConfiguration("Limits");
            if (!process.IsNode) raft.Services.AddOptions<LimitOptions>(ClientKey).BindConfiguration("Quotas");
        });
        shop.AddJob(shop.HasWork, job => job.RepeatAsync(shop.Random.NextBetween(4, 12), end => ChangeAsync(job, end)));
        shop.ExpectProgress("settings arrive", shop.AddJob(_ => true, ReadAsync), job => job.HasWaitedFor(5), promptSeconds: 14);
        shop.ExpectCheck("raft-settings", process => shop.IsCutOff(process) ? false : null, withinSeconds: 16);
        shop.Add(new Fault("invalid setting", MakeTypo) { CanLast = true, Weight = 5 });
        shop.Swarm
            .HoldsOrIsReported("an invalid setting is reported", () => shop.Swarm.Now - invalidAt > TimeSpan.FromSeconds(13), "settings");
    }

    private void MakeTypo(Incident incident)
    {
        var key = incident.Random.NextInt(2) == 0 ? SharedKey : ClientKey;
        incident.Detail = $"{key}={Invalid}";
        wanted[key] = Invalid;
        incident.OnEnd(() => wanted[key] = Valid);
    }

    private async Task ReadAsync(Job job)
    {
        var prices = job.Get<IOptionsMonitor<PriceOptions>>();
        using var listener = prices.OnChange(changed => Check(job, changed));
        for (; !job.Stopping.IsCancellationRequested; await job.WaitAsync(1, job.Stopping))
        {
            Check(job, prices.CurrentValue);
            var isCurrent = prices.CurrentValue.Offer == job.Get<IConfiguration>()[OfferKey];
            shop.Swarm.Assert("options follow a removal", isCurrent, job.Process.Name);
            var limits = job.Get<IOptionsMonitor<LimitOptions>>();
            GC.KeepAlive((limits.CurrentValue, limits.Get(ClientKey)));
        }
    }

    private void Check(Job job, PriceOptions seen)
    {
        var (minimum, dataLosses) = minimums[job.Process];
        var isCurrent = seen.Price >= minimum || dataLosses != shop.DataLossCount;
        shop.Swarm.Assert("changes of settings are whole", seen.Price == seen.Copy, job.Process.Name);
        shop.Swarm.Assert("settings never go back", isCurrent, $"{job.Process} sees {seen.Price} after {minimum}");
        minimums[job.Process] = (seen.Price, dataLosses);
        if (seen.Price >= changes.Highest) job.ServedAt = shop.Swarm.Now;
    }

    private async Task ChangeAsync(Job job, CancellationToken end)
    {
        var settings = job.Get<RaftSettings>();
        var stored = await settings.ReadAsync(end);
        var price = stored.GetValueOrDefault("Prices:Price");
        var next = long.Parse(price ?? "0") + 1;
        var call = changes.Begin();
        var change = new SettingsChange().If("Prices:Price", price).Set("Prices:Price", $"{next}").Set("Prices:Copy", $"{next}");
        if (!shop.IsQuiet && await settings.TryChangeAsync(change, end)) changes.OnResult(call, next);
        if (!shop.IsQuiet && next % 8 == 0) await settings.SetAsync(OfferKey, "sale", end);
        if (!shop.IsQuiet && next % 8 == 1) await settings.ChangeAsync(new SettingsChange().Remove(OfferKey), end);

        shop.Swarm.Assert("a value that the nodes reject is refused", stored.GetValueOrDefault(SharedKey) != Invalid);
        if (IsStartRefusedWithoutReporter()) wanted[ClientKey] = Valid;       // the operator follows the error's advice

        var hasClient = shop.Swarm.Processes.Any(process => process is { IsNode: false, IsHealthy: true });
        if (stored.GetValueOrDefault(ClientKey) == Invalid && hasClient) invalidAt = shop.Swarm.Now;
        foreach (var (key, value) in wanted.Where(pair => pair.Value != stored.GetValueOrDefault(pair.Key)).ToList())
            await TrySetAsync(settings, key, value, end);
    }

    /// <summary>A typo that was stored while no client ran has no report. It must fail each start, until it is corrected.</summary>
    private bool IsStartRefusedWithoutReporter()
    {
        var clients = shop.Swarm.Processes.Where(process => !process.IsNode).ToList();
        return !clients.Exists(client => client.IsServing)
            && clients.Exists(client => client.LastExit?.Contains($"settings set {ClientKey}", StringComparison.Ordinal) == true);
    }

    private static async Task TrySetAsync(RaftSettings settings, string key, string value, CancellationToken end)
    {
        try
        {
            await settings.SetAsync(key, value, end);
        }
        catch (ArgumentException) when (value == Invalid)
        {
            // Only a node can store a value that the clients reject.
        }
    }

    /// <summary>Two settings that always change together, and one that comes and goes.</summary>
    internal sealed class PriceOptions
    {
        public long Price { get; set; }

        public long Copy { get; set; }

        public string? Offer { get; set; }
    }

    internal sealed class LimitOptions
    {
        public int MaxItems { get; set; }
    }
}
