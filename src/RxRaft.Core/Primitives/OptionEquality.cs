using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>Comparisons of options. Those of LanguageExt box, and start its scan of types: see <see cref="Ascending{T}"/>.</summary>
internal static class OptionEquality
{
    /// <summary>Whether the option holds this value.</summary>
    public static bool Is<T>(this Option<T> option, T value) => option.IsSome && EqualityComparer<T>.Default.Equals((T)option, value);

    /// <summary>Whether both options hold the same value, or both are none.</summary>
    public static bool IsSameAs<T>(this Option<T> left, Option<T> right) => right.IsSome ? left.Is((T)right) : left.IsNone;
}
