namespace RxRaft;

/// <summary>What the converters have met while this thread wrote a value in <see cref="JsonForm.Message"/>.</summary>
/// <remarks>
/// A few values need a label or an escape that plain JSON lacks. Their JSON ends with <see cref="Mark"/>, which is white space to other
/// readers. So the JSON of all other values is the same in each release and for each client, and no stored text is taken for an escape.
/// </remarks>
internal struct MessageNotes
{
    public const byte Mark = (byte)'\t';

    [ThreadStatic]
    private static MessageNotes current;

    public bool NeedsMark { get; private set; }

    /// <summary>The number of collections whose comparer JSON does not keep. A constructor may still restore it.</summary>
    public int UnwrittenComparers { get; private set; }

    /// <summary>Describes the first of those, as in <c>a SortedSet with the comparer Descending</c>.</summary>
    public string? FirstUnwrittenComparer { get; private set; }

    /// <summary>Replaces the notes of this thread, and returns the earlier ones. A converter may call another serializer.</summary>
    public static MessageNotes Exchange(MessageNotes next)
    {
        var earlier = current;
        current = next;
        return earlier;
    }

    public static void RequireMark() => current.NeedsMark = true;

    /// <summary>Notes the comparer of a collection that is written without a label, unless it is the usual one.</summary>
    public static void AddComparerOf(object value)
    {
        var kind = CollectionKind.For(value.GetType());
        if (kind.IsWrapper)
        {
            AddComparerOf(kind.Unwrap(value));
        }
        else if (kind.DescribeComparer(value) is { } comparer)
        {
            current.UnwrittenComparers++;
            current.FirstUnwrittenComparer ??= $"a {kind.Name} with the comparer {comparer}";
        }
    }
}
