using System.Collections.Generic;

namespace RxRaft;

/// <summary>What operators see of a part in <c>rxraft parts</c> and on the dashboard, such as the holders of locks.</summary>
/// <param name="Title">A plural noun, such as <c>holders</c>.</param>
/// <param name="Columns">The headings.</param>
/// <param name="Rows">Each has one text for each column. They may be lazy: of a long table, only the first ones are read.</param>
public sealed record PartTable(string Title, IReadOnlyList<string> Columns, IEnumerable<IReadOnlyList<string>> Rows);
