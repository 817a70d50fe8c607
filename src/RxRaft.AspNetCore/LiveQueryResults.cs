using Microsoft.AspNetCore.Http;
using RxRaft.AspNetCore;

namespace RxRaft;

/// <summary>Serves live queries to browsers.</summary>
public static class LiveQueryResults
{
    /// <summary>Returns a response with the value of a live query and each change, as server-sent events named <c>value</c>.</summary>
    /// <param name="client">At a node, or remote.</param>
    /// <param name="view">A query with its argument, or several.</param>
    /// <remarks>
    /// The data is JSON, with the options of the web server. A slow browser skips values. The response ends when the credentials of its
    /// request expire, or the host stops. If the query fails, that is logged. In each case an <c>EventSource</c> connects again by itself.
    /// Only the rejection of a cursor is thrown, because no later attempt can succeed.
    /// </remarks>
    public static IResult ToServerSentEvents<TState, T>(this IRaftClient<TState> client, IRaftView<TState, T> view)
    {
        ArgumentNullException.ThrowIfNull(client);
        return new LiveQueryResult<TState, T>(client.Observe(view), () => Write);

        static void Write(EventWriter events, T value) => events.Write("value", position: null, value, typeof(T));
    }

    /// <summary>Returns a response with the rows of a table and their changes, as server-sent events.</summary>
    /// <param name="client">At a node, or remote.</param>
    /// <param name="rows">A query that returns a table, with its argument.</param>
    /// <remarks>
    /// Each connection begins with the event <c>reset</c>, which has all rows. Each later one is named <c>changes</c>, and has the members
    /// <c>changed</c> and <c>removed</c>. All three are arrays of objects with a <c>key</c>, a <c>row</c>, and an <c>id</c>: a text that
    /// is equal for equal keys. Otherwise it behaves as the response for any other query.
    /// </remarks>
    public static IResult ToServerSentEvents<TState, TKey, TRow>(this IRaftClient<TState> client, IRaftView<TState, Table<TKey, TRow>> rows)
        where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(client);
        return new LiveQueryResult<TState, Table<TKey, TRow>>(client.Observe(rows), () => new RowEvents<TKey, TRow>().Write);
    }
}
