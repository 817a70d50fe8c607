using System.Data.Common;
using System.Reflection;
using Microsoft.EntityFrameworkCore;

namespace RxRaft.EntityFrameworkCore;

/// <summary>A listener for PostgreSQL's warning that no synchronous standby has confirmed a commit.</summary>
/// <remarks>
/// A command timeout or a cancellation ends the wait for the standby. The server has committed by then, so it answers with a warning and
/// with success, although a failover would lose the transaction. ADO.NET has no API for warnings. Reflection reaches that of Npgsql, so
/// that the users of SQLite do not depend on Npgsql.
/// </remarks>
internal sealed class ReplicationWatch : IDisposable
{
    /// <summary>A statement that makes the server send warnings until the end of the transaction.</summary>
    public const string EnableWarnings =
        "SELECT set_config('client_min_messages', 'warning', true) WHERE current_setting('client_min_messages') = 'error'";

    /// <summary>The function of the server that sends the warning. The text is translated, and the code is that of any warning.</summary>
    private const string WaitRoutine = "SyncRepWaitForLSN";

    // The trimmer keeps members that are named by constants.
    private static readonly EventInfo? NoticeEvent = Type.GetType("Npgsql.NpgsqlConnection, Npgsql")?.GetEvent("Notice");
    private static readonly PropertyInfo? Notice = Type.GetType("Npgsql.NpgsqlNoticeEventArgs, Npgsql")?.GetProperty("Notice");
    private static readonly PropertyInfo? Routine = Type.GetType("Npgsql.PostgresNotice, Npgsql")?.GetProperty("Routine");

    private readonly DbConnection connection;
    private readonly Delegate handler;
    private volatile bool isUnconfirmed;

    /// <summary>Listens to the connection of a context that has passed <see cref="ThrowIfUnsupported"/>.</summary>
    public ReplicationWatch(DbContext db)
    {
        connection = db.Database.GetDbConnection();
        handler = new EventHandler(OnNotice).Method.CreateDelegate(NoticeEvent!.EventHandlerType!, this);
        NoticeEvent.AddEventHandler(connection, handler);
    }

    public bool IsUnconfirmed => isUnconfirmed;

    public static void ThrowIfUnsupported(DbContext db)
    {
        var type = db.Database.GetDbConnection().GetType();
        if (type != NoticeEvent?.DeclaringType || Notice is null || Routine is null)
            throw new NotSupportedException(
                $"A fence cannot read the warnings of {type}, so it could take an unconfirmed commit for a success. " +
                "Give UseNpgsql a connection string, an NpgsqlDataSource, or an NpgsqlConnection without a wrapper.");
    }

    public void Dispose() => NoticeEvent!.RemoveEventHandler(connection, handler);

    private void OnNotice(object? sender, EventArgs arguments)
    {
        var notice = Notice!.GetValue(arguments);
        if (Routine!.GetValue(notice) is WaitRoutine) isUnconfirmed = true;
    }
}
