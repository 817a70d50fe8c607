namespace RxRaft;

/// <summary>Names of types, for messages and for the stored contract.</summary>
internal static class TypeNames
{
    /// <summary>Returns the name of a type without the number of its type parameters, such as <c>List</c>.</summary>
    public static string GetPlainName(this Type type) => type.Name.Split('`')[0];
}
