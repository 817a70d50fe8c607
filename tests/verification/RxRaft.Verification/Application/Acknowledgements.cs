using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>Checks the answers of a replicated counter: no value is given out twice, and no call goes back behind an earlier one.</summary>
internal sealed class Acknowledgements
{
    private readonly Shop shop;
    private readonly string rule;
    private Dictionary<long, TimeSpan> times = [];

    public Acknowledgements(Shop shop, string rule)
    {
        (this.shop, this.rule) = (shop, rule);
        shop.Swarm.DataLosses.Subscribe(since =>
        {
            times = times.Where(result => result.Value < since).ToDictionary();
            Highest = times.Keys.DefaultIfEmpty().Max();
        });
    }

    /// <summary>The highest value that a caller has seen, and that the cluster must still have.</summary>
    public long Highest { get; private set; }

    public Call Begin() => new(Highest, shop.DataLossCount);

    /// <returns>False if the answer may be from a cluster that has since lost its data.</returns>
    public bool OnResult(Call call, long value)
    {
        if (call.DataLossCount != shop.DataLossCount) return false;

        shop.Swarm.Assert(rule, value > call.Highest, $"a command returns {value}, although {call.Highest} was seen before");
        shop.Swarm.Assert(rule, times.TryAdd(value, shop.Swarm.Now), $"two commands return {value}");
        Highest = Math.Max(Highest, value);
        return true;
    }

    public void OnRead(Call call, long value)
    {
        if (call.DataLossCount != shop.DataLossCount) return;

        shop.Swarm.Assert(rule, value >= call.Highest, $"a read returns {value}, although {call.Highest} was seen before");
        Highest = Math.Max(Highest, value);
    }

    /// <summary>What was known when a request began.</summary>
    internal readonly record struct Call(long Highest, int DataLossCount);
}
