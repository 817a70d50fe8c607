FROM mcr.microsoft.com/dotnet/aspnet:10.0-noble-chiseled
COPY . /app
WORKDIR /app
USER 1654
ENTRYPOINT ["dotnet", "/app/Load.dll"]
