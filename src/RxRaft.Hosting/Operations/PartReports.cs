using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The first rows of a <see cref="PartTable"/>.</summary>
/// <param name="HasMore">Whether rows were left out.</param>
internal sealed record PartReport(
    string Part, string Title, IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<string>> Rows, bool HasMore);

/// <summary>Describes the parts of a node from their latest states, which may be old.</summary>
internal sealed class PartReports(RaftNode node, int maxRows) : IPartVisitor<IReadOnlyList<PartReport>>
{
    public static IReadOnlyList<PartReport> Create(RaftNode node, int maxRows) =>
        [.. node.Runtime.Options.Parts.SelectMany(part => part.Accept(new PartReports(node, maxRows)))];

    public IReadOnlyList<PartReport> Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        try
        {
            var now = node.Runtime.Options.Simulation.WallClock?.Invoke() ?? node.Runtime.Threads.Node.Now;
            return [.. part.Describe(node.GetPart(part).LatestState.State, now).Select(table => Shorten(part.Name, table))];
        }
        catch (Exception failure)       // one part must not hide the others, or the whole dashboard
        {
            return [new(part.Name, "errors", ["failure of Describe"], [[failure.Message]], HasMore: false)];
        }
    }

    private PartReport Shorten(string part, PartTable table)
    {
        var rows = table.Rows.Take(maxRows + 1).ToList();
        if (rows.Exists(row => row.Count != table.Columns.Count || row.Any(cell => cell is null)))
            throw new InvalidOperationException($"Each row of '{table.Title}' needs one text for each column");
        return new(part, table.Title, table.Columns, [.. rows.Take(maxRows)], HasMore: rows.Count > maxRows);
    }
}
