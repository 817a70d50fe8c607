using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The first rows of a <see cref="StateTable"/>.</summary>
/// <param name="HasMore">Whether rows were left out.</param>
internal sealed record TableReport(
    string StateMachine, string Title, IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<string>> Rows, bool HasMore);

/// <summary>Describes the state machines of a node from their latest states, which may be old.</summary>
internal sealed class TableReports(RaftNode node, int maxRows) : IStateMachineVisitor<IReadOnlyList<TableReport>>
{
    public static IReadOnlyList<TableReport> Create(RaftNode node, int maxRows) =>
        [.. node.Machines.All.SelectMany(machine => machine.Accept(new TableReports(node, maxRows)))];

    public IReadOnlyList<TableReport> Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        try
        {
            var now = node.Runtime.Options.Simulation.WallClock?.Invoke() ?? node.Runtime.Threads.Node.Now;
            var tables = stateMachine.Describe(node.Machines.Get<TState>().LatestState.State, now);
            return [.. tables.Select(table => Shorten(stateMachine.Name, table))];
        }
        catch (Exception failure)       // one state machine must not hide the others, or the whole dashboard
        {
            return [new(stateMachine.Name, "errors", ["failure of Describe"], [[failure.Message]], HasMore: false)];
        }
    }

    private TableReport Shorten(string name, StateTable table)
    {
        var rows = table.Rows.Take(maxRows + 1).ToList();
        if (rows.Exists(row => row.Count != table.Columns.Count || row.Any(cell => cell is null)))
            throw new InvalidOperationException($"Each row of '{table.Title}' needs one text for each column");
        return new(name, table.Title, table.Columns, [.. rows.Take(maxRows)], HasMore: rows.Count > maxRows);
    }
}
