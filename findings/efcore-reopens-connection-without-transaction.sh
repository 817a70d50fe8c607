#!/usr/bin/env bash
# EF Core opens a closed connection again in the middle of a transaction, and commits the next writes on their own
#
# Seen with:  Microsoft.EntityFrameworkCore.Sqlite 11.0.1 on Linux, on 2027-01-08
# The guess:  after BeginTransaction, either all writes of a context are committed or none. If the connection ends, the next statement
#             throws.
# What is so: the next query finds the connection closed, forgets the transaction, and opens the connection again, without an exception.
#             SaveChanges then commits at once. Only the commit of the first transaction throws, when half of the writes are stored.
# Why it matters: a connection can close between two statements without any call of the application. With Npgsql 10.0.3 and Keepalive,
#             that happens when the server ends the session. Locks and checks from the start of the transaction then protect nothing.
#             This script closes the connection by hand, so that it needs no server. A handler of DbConnection.StateChange that throws
#             at the second opening prevents the writes with Npgsql.
#
# Output seen:
#   transaction after the query: none
#   commit: InvalidOperationException
#   stored: second
#
# Needs the .NET 11 SDK and NuGet. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > reopen.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Microsoft.EntityFrameworkCore.Sqlite" Version="[11.0.1]" />
  </ItemGroup>
</Project>
END
cat > Program.cs <<'END'
using Microsoft.EntityFrameworkCore;

using var db = new Db();
db.Database.EnsureCreated();

using var transaction = db.Database.BeginTransaction();
db.Add(new Row("first"));
db.SaveChanges();

db.Database.GetDbConnection().Close();

_ = db.Rows.Count();
Console.WriteLine($"transaction after the query: {(db.Database.CurrentTransaction is null ? "none" : "open")}");
db.Add(new Row("second"));
db.SaveChanges();
try
{
    transaction.Commit();
    Console.WriteLine("commit: success");
}
catch (Exception failure)
{
    Console.WriteLine($"commit: {failure.GetType().Name}");
}

using var reader = new Db();
Console.WriteLine($"stored: {string.Join(", ", reader.Rows.Select(row => row.Id))}");

record Row(string Id);

class Db : DbContext
{
    public DbSet<Row> Rows => Set<Row>();

    protected override void OnConfiguring(DbContextOptionsBuilder options) => options.UseSqlite("Data Source=rows.db");
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/reopen.dll | tee output.txt
grep -qxF 'stored: second' output.txt || { echo "the behaviour has changed"; exit 1; }
