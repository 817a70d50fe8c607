using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RxRaft.EntityFrameworkCore;

/// <summary>Runs code of a test where the interceptors of an application run.</summary>
internal sealed class Hooks : DbTransactionInterceptor, ISaveChangesInterceptor
{
    public Func<DbContext, Task> BeforeSave { get; set; } = _ => Task.CompletedTask;

    public Func<DbContext, Task> AfterSave { get; set; } = _ => Task.CompletedTask;

    public Func<DbContext, Task> BeforeCommit { get; set; } = _ => Task.CompletedTask;

    public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        await BeforeSave(eventData.Context!);
        return result;
    }

    public async ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
    {
        await AfterSave(eventData.Context!);
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        await BeforeCommit(eventData.Context!);
        return result;
    }
}
