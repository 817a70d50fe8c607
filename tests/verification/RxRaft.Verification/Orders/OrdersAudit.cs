using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>Compares all that has left the cluster with its state.</summary>
internal sealed class OrdersAudit
{
    private readonly List<string> problems = [];
    private readonly int early;
    private readonly int gaps;
    private readonly int resets;
    private int lost;

    /// <param name="orders">The state of the cluster, after all deadlines.</param>
    /// <param name="acknowledged">What clients were told: each order as unpaid, and some as paid.</param>
    /// <param name="otherResets">The resets that had another cause than the restart of everything.</param>
    /// <param name="earlierProblems">What was found during the run.</param>
    public OrdersAudit(
        IReadOnlyList<ShopOrder> orders, IEnumerable<(Guid, string)> acknowledged, ShopProcesses shop, IReadOnlyList<ShopBrowser> browsers,
        int otherResets, IEnumerable<string> earlierProblems)
    {
        problems.AddRange(earlierProblems);
        var final = orders.Select(order => (order.Id, order.Status)).ToList();
        var changes = final.Union(orders.Select(order => (order.Id, "Unpaid"))).ToList();

        CountLost("acknowledged changes are not in the state", acknowledged.Except(changes).Count());
        CountLost("orders have neither been paid nor expired", orders.Count(order => order.Status == "Unpaid"));
        CountLost("mails are missing, wrong, or have two keys", CountDifferences(changes, shop.ReadMails()));
        CountLost("rows are missing or wrong", CountDifferences(final, shop.ReadRows()));
        foreach (var browser in browsers)
            CountLost("orders differ in a browser", CountDifferences(final, [.. browser.Orders.Select(order => (order.Key, order.Value))]));

        gaps = browsers.Sum(browser => browser.Gaps);
        early = browsers.Sum(browser => browser.Early) + orders.Count(order => order.Status == "Expired" && order.ChangedAt < order.PayBy);
        resets = CountResets(shop, browsers);
        if (otherResets > 0) problems.Add($"{otherResets} resets were not caused by the restart of everything");
        if (orders.Count(order => order.Status == "Paid" && order.ChangedAt >= order.PayBy) is > 0 and var late)
            problems.Add($"{late} orders were paid after their deadline");
        if (orders.Count(order => order.ChangedAt < shop.StartedAt || order.ChangedAt > DateTimeOffset.UtcNow) is > 0 and var misdated)
            problems.Add($"{misdated} orders have a time from the wrong clock");
        if (!orders.Any(order => order.Status == "Paid") || !orders.Any(order => order.Status == "Expired"))
            problems.Add("The run proves nothing: it needs both paid and expired orders");
    }

    public IReadOnlyList<string> Problems => problems;

    public bool IsClean => problems.Count == 0 && gaps == 0 && early == 0;

    public static int CountResets(ShopProcesses shop, IEnumerable<ShopBrowser> browsers) =>
        shop.ProjectionResets + browsers.Sum(browser => browser.Resets);

    public override string ToString() => $"{lost} lost, {gaps} gaps, {early} early, {resets} resets";

    private static int CountDifferences(List<(Guid, string)> expected, List<(Guid, string)> actual) =>
        expected.Except(actual).Count() + actual.Count - actual.Intersect(expected).Count();

    private void CountLost(string problem, int count)
    {
        lost += count;
        if (count > 0) problems.Add($"{count} {problem}");
    }
}
