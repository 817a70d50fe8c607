using System.Linq;

namespace RxRaft.Samples.KeyValue;

/// <summary>Commands that read single keys.</summary>
internal static class ReadCommands
{
    private const int MaxReplyBytes = 64 << 20;

    public static CommandPlan Get(Request request)
    {
        var key = request.GetKey(0);
        return new CommandPlan.Read(store => Reply.From(store.GetValue(key)));
    }

    public static CommandPlan GetMany(Request request)
    {
        var keys = ParseKeys(request);
        return new CommandPlan.Read(store => CreateArrayReply(keys.Map(key => Reply.From(store.GetValue(key)))));
    }

    public static CommandPlan Exists(Request request)
    {
        var keys = ParseKeys(request);
        return new CommandPlan.Read(store => new Reply.Integer(keys.Filter(key => store.Find(key).IsSome).Count));
    }

    public static CommandPlan Length(Request request)
    {
        var key = request.GetKey(0);
        return new CommandPlan.Read(store => new Reply.Integer(store.GetValue(key).Match(value => value.Length, () => 0)));
    }

    public static CommandPlan Type(Request request)
    {
        var key = request.GetKey(0);
        return new CommandPlan.Read(store => new Reply.SimpleString(store.Find(key).IsSome ? "string" : "none"));
    }

    /// <summary>TTL, PTTL: the remaining time by the store's clock; -1 without a deadline, -2 if the key is missing.</summary>
    /// <param name="unit">Milliseconds in one unit of the reply.</param>
    public static CommandPlan TimeToLive(Request request, int unit)
    {
        var key = request.GetKey(0);
        return new CommandPlan.Read(store => new Reply.Integer(
            store.Find(key).Case is not StoredValue stored ? -2
            : stored.Deadline.Case is not long deadline ? -1
            : (deadline - store.Now - StoreStateMachine.RoundingMargin + unit / 2) / unit));
    }

    public static CommandPlan Count() => new CommandPlan.Read(store => new Reply.Integer(store.Count));

    /// <summary>Combines replies to an array, or returns an error if they are too large to keep in memory.</summary>
    public static Reply CreateArrayReply(Seq<Reply> replies)
    {
        var (items, size) = (Seq<Reply>(), 0L);
        foreach (var reply in replies)
        {
            size += reply is Reply.BulkString(var value) ? value.Length : 0;
            if (size > MaxReplyBytes) return Reply.GenericError($"the reply exceeds {MaxReplyBytes} bytes");
            items = items.Add(reply);
        }

        return new Reply.Array(items);
    }

    /// <summary>Reads all arguments as keys.</summary>
    public static Seq<Key> ParseKeys(Request request) =>
        toSeq(Enumerable.Range(0, request.ArgumentCount).Select(request.GetKey)).Strict();
}
