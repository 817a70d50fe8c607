using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>Settings, as in guides/settings.md. The processes count one up with compare-and-set, and others may get a typo.</summary>
internal sealed class Prices(Shop shop)
{
    private const string Valid = "1000", Invalid = "1,000", OfferKey = "Prices:Offer";

    /// <summary>All processes have options with the first key, and only clients have options with the second.</summary>
    private const string SharedKey = "Limits:MaxItems", ClientKey = "Quotas:MaxItems";

    private readonly Acknowledgements changes = new(shop, "one compare-and-set wins");
    private readonly Dictionary<SwarmProcess, (long Price, int DataLossCount)> minimums = [];
    private string sharedValue = Valid;

    /// <summary>Whether the operator wants the typo that only clients reject, and whether the operator insists on it.</summary>
    private bool wantsTypo, insists;

    /// <summary>When a linearizable read has last shown that typo.</summary>
    private TimeSpan? typoStoredAt;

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
        shop.AddJob(process => process.IsNode, job => job.RepeatAsync(1, end => OperateAsync(job, end)));
        var readers = shop.AddJob(_ => true, ReadAsync);
        shop.ExpectProgress("settings arrive", readers, job => job.HasWaitedFor(5) && !MustReject(job.Process), promptSeconds: 14);
        shop.ExpectCheck("raft-settings", process => shop.IsCutOff(process) || MustReject(process) ? false : null, withinSeconds: 16);
        shop.Add(new Fault("invalid setting", MakeSharedTypo) { CanLast = true, Weight = 2 });

        // It cannot last, because no client can start meanwhile.
        shop.Add(new Fault("invalid setting for clients", MakeClientTypo) { Weight = 3 });
    }

    private bool IsRecent(TimeSpan? time) => shop.Swarm.Now - time < TimeSpan.FromSeconds(2);

    private bool MustReject(SwarmProcess process) => !process.IsNode && IsRecent(typoStoredAt);

    private void MakeSharedTypo(Incident incident)
    {
        sharedValue = Invalid;
        incident.OnEnd(() => sharedValue = Valid);
    }

    private void MakeClientTypo(Incident incident)
    {
        wantsTypo = true;
        insists = incident.Random.NextBool(0.5);
        incident.Detail = insists ? "forced" : "undone if it is rejected";
        incident.OnEnd(() => wantsTypo = false);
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
            var hasTypo = job.Get<IConfiguration>()[ClientKey] == Invalid;
            shop.Swarm.Assert("no process takes a value that it rejects", job.Process.IsNode || !hasTypo, job.Process.Name);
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
        if (!shop.IsQuiet && next % 8 == 0) await MakeOfferAsync(settings, end);
        if (!shop.IsQuiet && next % 8 == 1) await settings.ChangeAsync(new SettingsChange().Remove(OfferKey), end);

        shop.Swarm.Assert("a value that the nodes reject is refused", stored.GetValueOrDefault(SharedKey) != Invalid);
        if (stored.GetValueOrDefault(SharedKey) != sharedValue) await TrySetAsync(settings, SharedKey, sharedValue, end);
    }

    private async Task MakeOfferAsync(RaftSettings settings, CancellationToken end)
    {
        var rejection = await settings.ChangeAndWaitAsync(new SettingsChange().Set(OfferKey, "sale"), end);

        // A restore can give a revision to a second change.
        shop.Swarm.Assert("a valid change is not blamed", rejection is not { IsCausedByChange: true } || shop.DataLossCount > 0);
    }

    /// <summary>Makes and corrects the typo that only clients reject. It runs at the nodes, as the requests of the tool do.</summary>
    private async Task OperateAsync(Job job, CancellationToken end)
    {
        if (!wantsTypo && job.Get<IConfiguration>()[ClientKey] != Invalid) return;

        var settings = job.Get<RaftSettings>();
        if ((await settings.ReadAsync(end)).GetValueOrDefault(ClientKey) == Invalid)
        {
            typoStoredAt = shop.Swarm.Now;

            // The operator follows the advice in the error of a start.
            if (shop.Swarm.Processes.Any(process => !process.IsNode && IsRecent(process.FailedAt))) wantsTypo = false;
            if (!wantsTypo) await settings.SetAsync(ClientKey, Valid, end);
        }
        else if (wantsTypo)
        {
            var rejection = await settings.ChangeAndWaitAsync(new SettingsChange().Set(ClientKey, Invalid), end);

            // After a restore, that revision could be a change of the price.
            if (insists || shop.DataLossCount > 0 || rejection is not { IsCausedByChange: true } caused) return;

            await settings.UndoAsync(caused.Revision, end);
            wantsTypo = false;
        }
    }

    private static async Task TrySetAsync(RaftSettings settings, string key, string value, CancellationToken end)
    {
        try
        {
            await settings.SetAsync(key, value, end);
        }
        catch (ArgumentException) when (value == Invalid)
        {
            // The refusal is expected.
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
