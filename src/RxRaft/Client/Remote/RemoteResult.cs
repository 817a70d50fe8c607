using System.Linq;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>The result of one query as a remote observer has received it: its bytes, or all rows of a table.</summary>
/// <remarks>The changes of a table are applied when they arrive, so that a slow subscriber can skip a version.</remarks>
internal closed record RemoteResult
{
    public sealed record Serialized(ByteString Bytes) : RemoteResult;

    /// <param name="Checked">The latest version whose rows were found readable. Only the thread of the subscriber uses it.</param>
    public sealed record Rows(PageTree Tree, StrongBox<PageTree> Checked) : RemoteResult
    {
        /// <param name="earlier">The result at the same position; null if there is none.</param>
        public static Rows Apply(Rows? earlier, RowUpdate update)
        {
            var tree = update.IsReset || earlier is null ? default : earlier.Tree;
            var changes = Enumerable.Zip(update.Keys, update.Entries)
                .Select(row => new PageChange(row.First.ToByteArray(), row.Second.IsEmpty ? null : row.Second.ToByteArray()));
            return new(tree.Apply([.. changes]), earlier?.Checked ?? new());
        }

        public bool Equals(Rows? other) => other is not null && !PageDifference.FindAll(Tree, other.Tree).Any();

        public override int GetHashCode() => Tree.Count;
    }
}
