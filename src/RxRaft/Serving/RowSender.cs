using System.Collections.Generic;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Sends the difference between the table that a remote client has and a later one, in pieces. Not thread-safe.</summary>
internal sealed class RowSender
{
    /// <summary>The most that the tags and the lengths of one row can take.</summary>
    private const int BytesPerRow = 12;

    private PageTree? sent;

    /// <summary>At the first difference that is not sent yet; null between two tables.</summary>
    private IEnumerator<PageDifference>? unsent;

    public bool IsHalfway => unsent is not null;

    /// <summary>Returns the next piece. Until <see cref="IsHalfway"/> is false, call it with the same table.</summary>
    /// <param name="maxBytes">A piece is larger only if it has one row.</param>
    public RowUpdate TakePiece(ITable table, int maxBytes)
    {
        var piece = new RowUpdate { IsReset = sent is null };
        if (unsent is null)
        {
            unsent = PageDifference.FindAll(sent.GetValueOrDefault(), table.Rows).GetEnumerator();
            sent = table.Rows;
            if (!unsent.MoveNext()) unsent = null;
        }

        for (var length = 0L; unsent?.Current is { } difference;)
        {
            var entry = difference.After?.Value ?? default;
            length += difference.Key.Length + entry.Length + BytesPerRow;
            if (length > maxBytes && piece.Keys.Count > 0) break;

            piece.Keys.Add(UnsafeByteOperations.UnsafeWrap(difference.Key));
            piece.Entries.Add(UnsafeByteOperations.UnsafeWrap(entry));
            if (!unsent.MoveNext()) unsent = null;
        }

        return piece;
    }
}
