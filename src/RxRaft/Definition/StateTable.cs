using System.Collections.Generic;

namespace RxRaft;

/// <summary>What operators see of a state in <c>rxraft tables</c> and on the dashboard, such as the holders of locks.</summary>
/// <param name="title">A plural noun, such as <c>holders</c>.</param>
/// <param name="columns">The headings.</param>
/// <param name="rows">Each has one text for each column. They may be lazy: of a long table, only the first ones are read.</param>
public sealed class StateTable(string title, IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
{
    /// <summary>What the rows are.</summary>
    public string Title => title;

    /// <summary>The headings.</summary>
    public IReadOnlyList<string> Columns => columns;

    /// <summary>The rows, each with one text for each column.</summary>
    public IEnumerable<IReadOnlyList<string>> Rows => rows;
}
