using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>The new states that one worker found in a level of the search, with their predecessors.</summary>
/// <param name="width">Number of integers in a row, see <see cref="StateEncoding.RowLength"/>.</param>
internal sealed class LevelPartition(int width)
{
    private const int RowsPerBlock = 4096;
    private readonly List<int[]> blocks = [];
    private readonly List<int> parents = [];

    // 16 bits are too few: there are 74,613 ways to select 16 of 22 messages, each with its own successor.
    private readonly List<int> ordinals = [];

    public int Count => parents.Count;

    public ReadOnlySpan<int> this[int index] => blocks[index / RowsPerBlock].AsSpan(index % RowsPerBlock * width, width);

    /// <summary>Returns the predecessor's index in the previous level, and the ordinal of this state among its successors.</summary>
    public (int Parent, int Ordinal) GetPredecessor(int index) => (parents[index], ordinals[index]);

    public void Add(ReadOnlySpan<int> row, int parent, int ordinal)
    {
        var index = parents.Count;
        if (index % RowsPerBlock == 0) blocks.Add(new int[RowsPerBlock * width]);
        row.CopyTo(blocks[index / RowsPerBlock].AsSpan(index % RowsPerBlock * width));
        parents.Add(parent);
        ordinals.Add(ordinal);
    }

    /// <summary>Releases the memory of the states. The predecessors remain available.</summary>
    public void ReleaseStates()
    {
        blocks.Clear();
        parents.TrimExcess();
        ordinals.TrimExcess();
    }
}
