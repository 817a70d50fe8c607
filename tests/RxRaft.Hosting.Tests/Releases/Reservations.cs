using System.Text.Json.Serialization;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting.Releases;

/// <summary>An application whose second release adds one of each thing that a command can contain.</summary>
internal static class Reservations
{
    public enum OldSeat { Aisle }

    public enum Seat { Aisle, [FeatureLevel(Added = 2)] Window }

    public static RaftBuilder AddReservations(this RaftBuilder raft, bool isNext, string name = "main") =>
        raft.AddStateMachine(new Desk(name, isNext ? [typeof(Reserve), typeof(Cancel)] : [typeof(OldReserve)]));

    public static IRaftClient<Bookings> GetBookings(this IServiceProvider services) => services.GetRequiredService<IRaftClient<Bookings>>();

    /// <summary>The endpoint of the second release, as the guide on upgrades shows it. Returns the channel that was stored.</summary>
    public static Task<string> ReserveAsync(IRaftClient<Bookings> client, string? channel) =>
        client.ProposeAsync(new Reserve(client.FeatureLevel >= 2 ? channel : null));

    public sealed record Bookings(int Count);

    [RaftCommand("reserve")]
    public sealed record OldReserve(OldSeat Seat = OldSeat.Aisle, OldPayment? Payment = null) : ICommand<Bookings, string>
    {
        public (Bookings, string) Apply(Bookings bookings, ApplyContext context) => (new(bookings.Count + 1), "none");
    }

    [RaftCommand("reserve")]
    public sealed record Reserve([FeatureLevel(Added = 2)] string? Channel = null, Seat Seat = Seat.Aisle, Payment? Payment = null)
        : ICommand<Bookings, string>
    {
        public (Bookings, string) Apply(Bookings bookings, ApplyContext context) => (new(bookings.Count + 1), Channel ?? "none");
    }

    [RaftCommand("cancel"), FeatureLevel(Added = 2)]
    public sealed record Cancel : ICommand<Bookings, string>
    {
        public (Bookings, string) Apply(Bookings bookings, ApplyContext context) => (new(bookings.Count - 1), "cancelled");
    }

    [JsonDerivedType(typeof(OldCash), "cash")]
    public abstract record OldPayment;

    public sealed record OldCash : OldPayment;

    [JsonDerivedType(typeof(Cash), "cash"), JsonDerivedType(typeof(Card), "card")]
    public abstract record Payment;

    public sealed record Cash : Payment;

    [FeatureLevel(Added = 2)]
    public sealed record Card : Payment;

    private sealed class Desk(string name, Type[] commandTypes) : RaftStateMachine<Bookings>(commandTypes: commandTypes)
    {
        public override string Name => name;

        public override Bookings InitialState => new(0);

        public override int GetFeatureLevel(ICommand<Bookings> command) => command is Reserve { Payment: Cash } ? 2 : 1;
    }
}
