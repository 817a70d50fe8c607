using System.Globalization;

namespace RxRaft;

/// <summary>The invariant culture as another machine may have it: the same formats, but another order of strings.</summary>
/// <remarks>That order comes from the machine's version of ICU, and is ordinal without ICU.</remarks>
internal sealed class OtherCulture() : CultureInfo("")
{
    private static readonly OtherCulture Instance = new();

    public override CompareInfo CompareInfo { get; } = FindUnusualOrder();

    public static T Run<T>(Func<T> function)
    {
        using var invariant = InvariantScope.Enter();
        var culture = CurrentCulture;
        CurrentCulture = Instance;
        try
        {
            return function();
        }
        finally
        {
            CurrentCulture = culture;
        }
    }

    /// <summary>Azerbaijani sorts x after h, and q after k. Without ICU there is no other order.</summary>
    private static CompareInfo FindUnusualOrder()
    {
        try
        {
            return CompareInfo.GetCompareInfo("az-Latn-AZ");
        }
        catch (CultureNotFoundException)
        {
            return InvariantCulture.CompareInfo;
        }
    }
}
