using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>Finds the member of a state that cannot be written. System.Text.Json names none for a <c>NaN</c>.</summary>
internal static class UnwritableParts
{
    /// <summary>Each level of the path writes the values below it again.</summary>
    private const int MaxPathLength = 12;

    /// <summary>Returns a path such as <c>state.Ratings[].Value.Average</c>. It contains no keys or values, because it is logged.</summary>
    /// <param name="failure">The type of the exception with which the whole value has failed.</param>
    public static string Locate(object? value, JsonSerializerOptions options, Type failure, string path)
    {
        for (var level = 0; level < MaxPathLength && value is not null; level++)
        {
            var part = GetParts(value).FirstOrDefault(part => Fails(part.Value, part.Type));
            (path, value) = (path + part.Name, part.Value);
        }

        return path;

        bool Fails(object? part, Type type)
        {
            try
            {
                if (options.TryGetTypeInfo(type, out var contract)) JsonSerializer.Serialize(Stream.Null, part, contract);
                return false;
            }
            catch (Exception other)
            {
                return other.GetType() == failure;
            }
        }
    }

    /// <summary>Returns the members and items of a value, each with its name in a path, and its declared type.</summary>
    public static IEnumerable<(string Name, object? Value, Type Type)> GetParts(object value)
    {
        (value, var shape) = ValueShape.Of(value);
        foreach (var member in shape.Members) yield return ($".{member.Name}", member.Read(value), member.Type);
        foreach (var item in shape.GetItems?.Invoke(value) ?? System.Array.Empty<object>())
            if (item is not null) yield return ("[]", item, FindItemType(value.GetType(), item));
    }

    /// <summary>A derived type that is not listed fails only where it stands for its base type.</summary>
    private static Type FindItemType(Type collection, object item) =>
        collection.GenericTypeArguments.Append(collection.GetElementType()).FirstOrDefault(type => type?.IsInstanceOfType(item) == true)
        ?? item.GetType();
}
