using System.Buffers.Text;
using System.Collections.Generic;
using System.Globalization;

namespace RxRaft.Samples.KeyValue;

/// <summary>SCAN and KEYS.</summary>
/// <remarks>
/// Keys are sorted by their hashes, and the cursor is half the hash of the next key. So a key that exists during the whole scan is
/// returned exactly once, even if other keys are added or removed, and if the calls go to different nodes.
/// </remarks>
internal static class ScanCommands
{
    private const int DefaultCount = 10;
    private const int MaxCount = 100_000;

    /// <param name="IncludesStrings">False if the client asked for another type. All values are strings.</param>
    private sealed record Options(Option<Bytes> Pattern, int Count, bool IncludesStrings);

    public static CommandPlan Scan(Request request)
    {
        var isNumber = Utf8Parser.TryParse(request[0].Span, out ulong cursor, out var length) && length == request[0].Length;
        if (!isNumber) throw new BadRequestException("ERR invalid cursor");

        var options = ParseOptions(request);
        return new CommandPlan.Read(store => ReadPage(store, cursor, options));
    }

    public static CommandPlan Keys(Request request)
    {
        var pattern = request[0];
        return new CommandPlan.Read(store => ReadCommands.CreateArrayReply(store.Entries
            .Filter(entry => !entry.Value.HasExpired(store.Now) && GlobPattern.Matches(pattern.Span, entry.Key.Name.Span))
            .Map(entry => (Reply)new Reply.BulkString(entry.Key.Name))));
    }

    private static Options ParseOptions(Request request)
    {
        var options = new Options(None, DefaultCount, IncludesStrings: true);
        for (var i = 1; i < request.ArgumentCount; i += 2)
        {
            if (i + 1 == request.ArgumentCount) throw BadRequestException.Syntax;
            options = request.GetKeyword(i) switch
            {
                "MATCH" => options with { Pattern = request[i + 1] },
                "COUNT" => options with { Count = LimitCount(ArgumentParser.ParseInteger(request[i + 1])) },
                "TYPE" => options with { IncludesStrings = request.GetKeyword(i + 1) == "STRING" },
                _ => throw BadRequestException.Syntax,
            };
        }

        return options;
    }

    private static int LimitCount(long count) =>
        count < 1 ? throw BadRequestException.Syntax : (int)Math.Min(count, MaxCount);

    /// <summary>Reads keys from the cursor on. A page contains all keys with the same cursor, so that no key is in two pages.</summary>
    private static Reply.Array ReadPage(Store store, ulong cursor, Options options)
    {
        var names = new List<Reply>();
        var next  = store.SortedKeys.FindExactOrSuccessor(Key.FirstWithCursor(cursor));
        for (var visited = 0; next.Case is Key key; next = store.SortedKeys.FindSuccessor(key), visited++)
        {
            if (visited >= options.Count && key.Cursor != cursor) return CreatePageReply(key.Cursor, names);

            cursor = key.Cursor;
            if (!store.Values[key].HasExpired(store.Now) && options.IncludesStrings
                && options.Pattern.ForAll(pattern => GlobPattern.Matches(pattern.Span, key.Name.Span)))
                names.Add(new Reply.BulkString(key.Name));
        }

        return CreatePageReply(0, names);
    }

    private static Reply.Array CreatePageReply(ulong nextCursor, List<Reply> names) => new(Seq<Reply>(
        Reply.From(nextCursor.ToString(CultureInfo.InvariantCulture)), new Reply.Array(toSeq(names).Strict())));
}
