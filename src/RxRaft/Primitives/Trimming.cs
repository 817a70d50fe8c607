namespace RxRaft;

/// <summary>Why each kind of reflection works in a trimmed program. <c>.ci/trim</c> runs all of them in one.</summary>
internal static class Trimming
{
    public const string OwnResolver = "The options come from StateJson, whose resolver makes no contract from trimmed members";

    public const string KeptMembers = "ILLink.Descriptors.xml or a DynamicDependency keeps these members; a struct needs no constructor";

    public const string NotWhenTrimmed = "A trimmed program switches reflection for JSON off, and then this code does not run";

    public const string UsedMembers = "The trimmer removes only types and members that no code uses, so they hold no data";
}
