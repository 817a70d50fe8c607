# The context is the published tool: dotnet publish src/RxRaft.Tool -o out && docker build -t rxraft -f src/RxRaft.Tool/Dockerfile out
FROM mcr.microsoft.com/dotnet/runtime:11.0-resolute-chiseled
COPY . /app
WORKDIR /app
USER 1654
ENTRYPOINT ["dotnet", "/app/RxRaft.Tool.dll"]
