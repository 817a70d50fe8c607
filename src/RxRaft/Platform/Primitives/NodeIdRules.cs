namespace RxRaft;

/// <summary>The rules for node ids, as parts of error messages.</summary>
internal static class NodeIdRules
{
    /// <summary>For id 0, which is the value of an id that was not set.</summary>
    public const string StartAtOne = "node ids start at 1";
}
