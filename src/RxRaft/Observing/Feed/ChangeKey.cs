using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Names a piece of the state that commands change and observers wait for. The application defines its equality.</summary>
internal readonly record struct ChangeKey(object? Value)
{
    /// <summary>Creates a key from two copies of its value. One that differs from its own copy would never be found.</summary>
    /// <exception cref="InvalidOperationException">The two differ.</exception>
    public static ChangeKey CreateChecked(object? value, object? copyOfValue)
    {
        var (key, copy) = (new ChangeKey(value), new ChangeKey(copyOfValue));
        return key == copy && key.GetHashCode() == copy.GetHashCode() ? key : throw new InvalidOperationException(
            $"the type {key.Value?.GetType().Name} cannot be a key, because it has no value equality: "
            + "use a string, a number, or a tuple or record of those. To observe several arguments, use query.ForEach(arguments)");
    }

    public static IEnumerable<ChangeKey> From<T>(IEnumerable<T> values) => values.Select(value => new ChangeKey(value));

    /// <remarks>An <c>Equals</c> that throws for another key, as after a careless cast, must not end a thread of RxRaft.</remarks>
    public bool Equals(ChangeKey other)
    {
        try
        {
            return Equals(Value, other.Value);
        }
        catch (Exception)
        {
            return false;
        }
    }

    public override int GetHashCode() => Value?.GetHashCode() ?? 0;
}
