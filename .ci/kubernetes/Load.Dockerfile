FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled
COPY . /app
WORKDIR /app
USER 1654
ENTRYPOINT ["dotnet", "/app/Load.dll"]
