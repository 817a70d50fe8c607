using System.Globalization;
using System.Threading;

namespace RxRaft;

/// <summary>Runs code under a culture that formats numbers and dates, changes case and sorts unlike the current one.</summary>
internal static class OtherCulture
{
    private static readonly CultureInfo Unusual = CreateUnusual();

    public static T Run<T>(Func<T> function)
    {
        var (culture, context) = (CultureInfo.CurrentCulture, ExecutionContext.Capture());
        CultureInfo.CurrentCulture = culture.Name == Unusual.Name && culture.Name != "" ? CultureInfo.InvariantCulture : Unusual;
        try
        {
            return function();
        }
        finally
        {
            if (context is null) CultureInfo.CurrentCulture = culture;
            else ExecutionContext.Restore(context);
        }
    }

    /// <summary>Azerbaijani has a dotless i, and sorts x after h and q after k. Without ICU, only the formats can differ.</summary>
    private static CultureInfo CreateUnusual()
    {
        CultureInfo culture;
        try
        {
            culture = new("az-Latn-AZ");
        }
        catch (CultureNotFoundException)
        {
            culture = new("");
        }

        culture.NumberFormat.NumberDecimalSeparator = "'";
        culture.NumberFormat.NegativeSign = "\u2212";
        culture.DateTimeFormat.ShortDatePattern = "dd_MM_yyyy";
        return CultureInfo.ReadOnly(culture);
    }
}
