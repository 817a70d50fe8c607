using System.Collections.Immutable;
using System.Text.Json.Serialization;
using LanguageExt;

namespace RxRaft.Verification.Native;

internal readonly record struct Booking(string Id, long Cents);

/// <param name="NextReport">When a timer puts the latest booking into the outbox; null if nothing is new.</param>
internal sealed record LedgerState(
    ImmutableList<Booking> Bookings, Mixture Mixture, TimeSpan? NextReport, Outbox<Booking> Reports, Summary Summary);

internal readonly record struct Summary(int Level, int SentReports);

[JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(Report), "report"), JsonDerivedType(typeof(MarkSent), "sent")]
internal abstract record LedgerCommand;

internal sealed record Deposit(string Id, long Euros) : LedgerCommand;

internal sealed record Report : LedgerCommand;

internal sealed record MarkSent(string Key) : LedgerCommand;

/// <summary>The result of a deposit is its position in the list.</summary>
internal sealed class Ledger(int version) : JsonStateMachine<LedgerState, LedgerCommand, int>(LedgerJson.Default.Options)
{
    public static readonly RaftQuery<LedgerState, Summary> GetSummary = new("summary", state => state.Summary);

    public override LedgerState InitialState => new([], Mixture.Empty, NextReport: null, new("reports"), new(Level: 1, SentReports: 0));

    public override int MaxFeatureLevel => version;

    public override LedgerState UpgradeState(LedgerState state, int featureLevel) =>
        state with { Summary = state.Summary with { Level = featureLevel } };

    public override Option<Timer<LedgerCommand>> GetNextTimer(LedgerState state) =>
        state.NextReport is { } due ? At(due, new Report()) : Prelude.None;

    public override (LedgerState State, int Result) Apply(LedgerState state, LedgerCommand command, ApplyContext context) => (command switch
    {
        Deposit(var id, var euros) => state with
        {
            Bookings = state.Bookings.Add(new(id, 100 * euros)),
            Mixture = state.Mixture.Add(state.Bookings.Count % 7, context.WallClock),
            NextReport = state.NextReport ?? context.ElapsedTime + TimeSpan.FromSeconds(1),
        },
        MarkSent(var key) => state with
        {
            Reports = state.Reports.Remove(key),
            Summary = state.Summary with { SentReports = state.Summary.SentReports + 1 },
        },
        _ => state with { NextReport = null, Reports = state.Reports.Add(state.Bookings[^1], context) },
    }, state.Bookings.Count);
}

[JsonSerializable(typeof(LedgerState))]
[JsonSerializable(typeof(LedgerCommand))]
[JsonSerializable(typeof(bool))]        // for an endpoint
internal sealed partial class LedgerJson : JsonSerializerContext;
