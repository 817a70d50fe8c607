namespace RxRaft;

/// <summary>Why each kind of reflection works in a trimmed or native program. <c>.ci/trim</c> and <c>.ci/aot</c> run all of them.</summary>
internal static class Trimming
{
    public const string GeneratedList = "The source generator lists these types, and the checks of a native node refuse others";

    public const string KeptMembers = "ILLink.Descriptors.xml or a DynamicDependency keeps these members; a struct needs no constructor";

    public const string KnownContract = "The type of the property has a contract, which brings the code for such a property";

    public const string NotWhenTrimmed = "A trimmed or native program does not run this code";
}
