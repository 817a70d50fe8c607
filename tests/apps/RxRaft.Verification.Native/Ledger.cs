using System.Collections.Immutable;
using System.Text.Json.Serialization;
using LanguageExt;
using LanguageExt.Common;

namespace RxRaft.Verification.Native;

internal readonly record struct Booking(string Id, long Cents);

/// <param name="NextReport">When a timer puts the latest booking into the outbox; null if nothing is new.</param>
internal sealed record LedgerState(
    ImmutableList<Booking> Bookings, Mixture Mixture, TimeSpan? NextReport, Outbox<Booking> Reports, Summary Summary,
    Table<Cell, Entry> Entries);

internal sealed record Entry(string Id, long Cents)
{
    public static readonly TableIndex<Entry, Size> BySize = new(entry => new Size(entry.Cents, entry.Id.Length));
}

/// <summary>Only an index has this type.</summary>
internal readonly record struct Size(long Cents, int Length);

internal readonly record struct Summary(int Level, int SentReports);

internal sealed record Overdrawn(long Cents) : Expected("overdrawn", 402);

/// <summary>Only the result of a command has this type.</summary>
internal readonly record struct Reported(int Count);

/// <summary>Its result is its position in the list.</summary>
[RaftCommand("deposit")]
internal sealed record Deposit(string Id, long Euros) : ICommand<LedgerState, int>
{
    public (LedgerState, int) Apply(LedgerState state, ApplyContext context) => (state with
    {
        Bookings = state.Bookings.Add(new(Id, 100 * Euros)),
        Mixture = state.Mixture.Add(state.Bookings.Count % 7, context.WallClock),
        Entries = state.Entries.SetItem(new(state.Entries.By(Entry.BySize).To(new(500, 9)).Count % 50, Colour.Red), new(Id, 100 * Euros)),
        NextReport = state.NextReport ?? context.ElapsedTime + TimeSpan.FromSeconds(1),
    }, state.Bookings.Count);
}

[RaftCommand("report")]
internal readonly record struct Report(Either<string, TimeSpan> Cause) : ICommand<LedgerState, Either<Error, Reported>>
{
    public (LedgerState, Either<Error, Reported>) Apply(LedgerState state, ApplyContext context) =>
        (state with { NextReport = null, Reports = state.Reports.Add(state.Bookings[^1], context) }, new Reported(state.Bookings.Count));
}

[RaftCommand("sent")]
internal sealed record MarkSent(string Key) : ICommand<LedgerState, Unit>
{
    public (LedgerState, Unit) Apply(LedgerState state, ApplyContext context) => (state with
    {
        Reports = state.Reports.Remove(Key),
        Summary = state.Summary with { SentReports = state.Summary.SentReports + 1 },
    }, Unit.Default);
}

[JsonDerivedType(typeof(Overdrawn), "overdrawn")]
internal sealed class Ledger(int version) : RaftStateMachine<LedgerState>(LedgerJson.Default.Options)
{
    public static readonly RaftQuery<LedgerState, Outcomes, Outcomes> Echo = new("echo", (_, outcomes) => outcomes);

    public static readonly RaftQuery<LedgerState, Summary> GetSummary = new("summary", state => state.Summary);

    public static readonly RaftQuery<LedgerState, Table<Cell, Entry>> GetEntries = new("entries", state => state.Entries);

    public override LedgerState InitialState =>
        new([], Mixture.Empty, NextReport: null, new("reports"), new(Level: 1, SentReports: 0), Entries: []);

    public override int MaxFeatureLevel => version;

    public override LedgerState UpgradeState(LedgerState state, int featureLevel) =>
        state with { Summary = state.Summary with { Level = featureLevel } };

    public override RaftTimer<LedgerState>? GetNextTimer(LedgerState state) =>
        state.NextReport is { } due ? At(due, new Report(due)) : null;
}

[JsonSerializable(typeof(LedgerState))]
[JsonSerializable(typeof(Deposit))]
[JsonSerializable(typeof(Report))]
[JsonSerializable(typeof(Either<Error, Reported>))]
[JsonSerializable(typeof(MarkSent))]
[JsonSerializable(typeof(Unit))]
[JsonSerializable(typeof(Overdrawn))]
[JsonSerializable(typeof(bool))]        // for an endpoint
internal sealed partial class LedgerJson : JsonSerializerContext;
