/// The ledger of the README.
module RxRaft.Domain.FSharp.Ledger

open System.Reactive.Concurrency
open RxRaft
open RxRaft.Testing

type Accounts = { Balances: Map<string, int> }

[<RaftCommand("transfer")>]
type Transfer =
    { From: string; To: string; Amount: int }

    interface ICommand<Accounts, int> with
        member transfer.Apply(accounts, _) =
            let add name amount = Map.change name (fun balance -> Some(defaultArg balance 0 + amount))
            let balances = accounts.Balances |> add transfer.From -transfer.Amount |> add transfer.To transfer.Amount
            struct ({ Balances = balances }, balances[transfer.From])

type Ledger() =
    inherit RaftStateMachine<Accounts>()

    static member val Balance = RaftQuery<Accounts, string, int>("balance", fun accounts name -> accounts.Balances[name])

    override _.InitialState = { Balances = Map [ "ada", 100; "bob", 0 ] }

/// The test of the README. Returns what the sender has left, and what the receiver has.
let transferDuringCrash () =
    let options = SimulatedClusterOptions.Create(3, 42UL).WithStateMachine(Ledger())
    use cluster = (new SimulatedCluster(options, HistoricalScheduler())).Start()
    let leader = cluster.AwaitLeader()
    let ledger = cluster.GetClient<Accounts>(cluster.Nodes |> Seq.find ((<>) leader))

    let transfer = ledger.ProposeAsync<int>({ From = "ada"; To = "bob"; Amount = 30 })
    cluster.PowerOff leader

    struct (cluster.Await transfer, cluster.Await(ledger.ReadAsync(Ledger.Balance.For "bob")))
