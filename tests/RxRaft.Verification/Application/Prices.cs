using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Settings, as in guides/settings.md. The processes count one up with compare-and-set, and another may get a typo.</summary>
internal sealed class Prices(Shop shop)
{
    private const string MaxItemsKey = "Limits:MaxItems", Valid = "1000", Invalid = "1,000";

    private readonly Acknowledgements changes = new(shop, "one compare-and-set wins");
    private readonly Dictionary<SwarmProcess, (long Price, int DataLossCount)> minimums = [];
    private string wantedMaxItems = Valid;
    private TimeSpan invalidAt;

    public static void AddTo(Shop shop) => new Prices(shop).AddRules();

    private void AddRules()
    {
        shop.Register((process, raft) =>
        {
            minimums[process] = (changes.Highest, shop.DataLossCount);
            raft.AddSettings().Services.AddOptions<PriceOptions>().BindConfiguration("Prices");
            raft.Services.AddOptions<LimitOptions>().BindConfiguration("Limits");
        });
        shop.AddJob(shop.HasWork, job => job.RepeatAsync(shop.Random.NextBetween(4, 12), end => ChangeAsync(job, end)));
        shop.ExpectProgress("settings arrive", shop.AddJob(_ => true, ReadAsync), job => job.HasWaitedFor(5));
        shop.Swarm
            .With(new Trouble("invalid setting", MakeTypo) { CanLast = true, Weight = 3 })
            .HoldsOrIsReported("an invalid setting is reported", () => shop.Swarm.Now - invalidAt > TimeSpan.FromSeconds(13), "settings");
    }

    private void MakeTypo(Incident incident)
    {
        incident.Detail = $"{MaxItemsKey}={Invalid}";
        wantedMaxItems = Invalid;
        incident.OnEnd(() => wantedMaxItems = Valid);
    }

    private async Task ReadAsync(Job job)
    {
        var prices = job.Get<IOptionsMonitor<PriceOptions>>();
        using var listener = prices.OnChange(changed => Check(job, changed));
        for (; !job.Stopping.IsCancellationRequested; await job.WaitAsync(1, job.Stopping))
        {
            Check(job, prices.CurrentValue);
            GC.KeepAlive(job.Get<IOptionsMonitor<LimitOptions>>().CurrentValue);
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
        if (await settings.ChangeAsync(change, end)) changes.OnResult(call, next);

        var maxItems = stored.GetValueOrDefault(MaxItemsKey, Valid);
        if (maxItems == Invalid) invalidAt = shop.Swarm.Now;
        if (maxItems != wantedMaxItems) await settings.SetAsync(MaxItemsKey, wantedMaxItems, end);
    }

    /// <summary>Two settings that always change together.</summary>
    internal sealed class PriceOptions
    {
        public long Price { get; set; }

        public long Copy { get; set; }
    }

    internal sealed class LimitOptions
    {
        public int MaxItems { get; set; }
    }
}
