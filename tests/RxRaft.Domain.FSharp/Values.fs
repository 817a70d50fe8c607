/// The types of F#, each with two values that differ.
module RxRaft.Domain.FSharp.Values

open System.Text.Json.Serialization

type Line = { Product: string; Count: int }

[<Struct>]
type Point = { X: int; Y: int }

type Cart =
    { Lines: Line list
      Stock: Map<string, Line>
      Tags: Set<string>
      Note: string option
      Gift: Line option
      Limit: int voption
      Place: Point
      Pair: int * string
      Extra: {| Name: string |} }

type Status =
    | Open
    | Closed
    | Paid of amount: decimal * Line list

type Color =
    | Red
    | Green

type CartId = CartId of int

type Order = { Status: Status; Color: Color; Outcome: Result<int, string>; ById: Map<CartId, Line> }

type Answer = { Outcome: Result<int, string> }

[<RxRaft.RaftCommand("clear")>]
type Clear =
    { Reason: string }

    interface RxRaft.ICommand<Line, unit> with
        member _.Apply(line, _) = struct ({ line with Count = 0 }, ())

type Lines() =
    inherit RxRaft.RaftStateMachine<Line>()

    override _.InitialState = { Product = "tea"; Count = 2 }

type Counter = { mutable Count: int }

type Buffer = { Items: int array }

type Holder =
    | Nothing
    | Holding of Counter

type Edit = { NewNote: string option option }

let converters () = JsonFSharpOptions.Default().WithTypes(JsonFSharpTypes.Minimal).ToJsonSerializerOptions()

let private tea = { Product = "tea"; Count = 2 }

let emptyCart =
    { Lines = []
      Stock = Map.empty
      Tags = Set.empty
      Note = None
      Gift = None
      Limit = ValueNone
      Place = { X = 0; Y = 0 }
      Pair = 0, ""
      Extra = {| Name = "" |} }

let fullCart =
    { Lines = [ tea; { tea with Count = 1 } ]
      Stock = Map [ "a", tea; "B", tea ]
      Tags = set [ "a"; "B" ]
      Note = Some "n"
      Gift = Some tea
      Limit = ValueSome 3
      Place = { X = 1; Y = 2 }
      Pair = 1, "a"
      Extra = {| Name = "x" |} }

let openOrder = { Status = Open; Color = Red; Outcome = Ok 1; ById = Map.empty }

let paidOrder = { Status = Paid(1.50m, [ tea ]); Color = Green; Outcome = Error "no"; ById = Map [ CartId 1, tea ] }
