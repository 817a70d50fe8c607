using System.Text.Json;

namespace RxRaft;

/// <summary>Tells the tables that this thread changes or compares which state machine does that, until it is disposed.</summary>
/// <remarks>A table serializes a row when it gets it, and <c>SetItem</c> should need no more arguments than that of a dictionary.</remarks>
internal readonly ref struct TableScope
{
    /// <summary>No index refuses a row at this level. A query may copy rows that are older than an index.</summary>
    public const int LevelOfQueries = 0;

    private const int AllLevels = FeatureLevelAttribute.Never - 1;

    [ThreadStatic]
    private static (JsonSerializerOptions? Options, int? Level) current;

    private readonly (JsonSerializerOptions?, int?) outer;

    public TableScope(JsonSerializerOptions? options, int featureLevel = AllLevels) =>
        (outer, current) = (current, (options, featureLevel));

    /// <summary>Those of the state machine; null outside it, as in a unit test that calls <c>Apply</c> of a command.</summary>
    public static JsonSerializerOptions? Options => current.Options;

    /// <summary>The active level. Outside a state machine, all declared levels count as reached.</summary>
    public static int FeatureLevel => current.Level ?? AllLevels;

    /// <summary>Returns a table in the format of the state machine. A static one may have another, and with that another digest.</summary>
    public static ITable Adopt(ITable table) => Options is { } options ? table.InFormat(options) : table;

    public void Dispose() => current = outer;
}
