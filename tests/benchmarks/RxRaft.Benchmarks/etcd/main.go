// Measures a running etcd cluster with etcd's own client, as redis-benchmark measures the key-value sample: callers that
// each wait for their reply from the leader, 16-byte keys and 64-byte values, over a few shared gRPC connections.
//
// Build it with Debian's golang-go and golang-etcd-server-dev: GO111MODULE=off GOPATH=/usr/share/gocode go build
//
//	etcd -endpoints 127.0.0.1:23791,...          prints the endpoint of the leader
//	etcd -endpoints <leader> -test put           prints requests per second, p50 and p99 in ms; or: -test get
//	etcd -endpoints <leader> -test watch         prints the events per second that watchers get
//	etcd -endpoints <some> -test workers         runs idle workers, see workers.go
//	etcd -endpoints <all> -test growth           watches many keys, see growth.go
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.uber.org/zap"
)

func dial(endpoints ...string) *clientv3.Client {
	quiet := zap.NewProductionConfig()
	quiet.OutputPaths, quiet.ErrorOutputPaths = []string{"/dev/null"}, []string{"/dev/null"}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, DialTimeout: 5 * time.Second, LogConfig: &quiet})
	must(err)
	return client
}

func leader(endpoints []string) string {
	for i := 0; i < 200; i++ {
		for _, endpoint := range endpoints {
			client := dial(endpoint)
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			status, err := client.Status(ctx, endpoint)
			cancel()
			client.Close()
			if err == nil && status.Leader != 0 && status.Leader == status.Header.MemberId {
				return endpoint
			}
		}
		time.Sleep(50 * time.Millisecond)
	}
	log.Fatal("no leader")
	return ""
}

func measure(endpoint, test string, callers, connections int, length time.Duration) {
	var clients []*clientv3.Client
	for i := 0; i < connections; i++ {
		client := dial(endpoint)
		defer client.Close()
		_, err := client.Put(context.Background(), "warmup", "")
		must(err)
		clients = append(clients, client)
	}
	latencies := make([][]float64, callers)
	value := strings.Repeat("v", 64)
	var running sync.WaitGroup
	begin := time.Now()
	end := begin.Add(length)
	for i := range latencies {
		running.Add(1)
		go func(i int) {
			defer running.Done()
			random := rand.New(rand.NewSource(int64(i)))
			client := clients[i%len(clients)]
			for last := time.Now(); last.Before(end); {
				key := fmt.Sprintf("key:%012d", random.Intn(100000))
				var err error
				if test == "put" {
					_, err = client.Put(context.Background(), key, value)
				} else {
					_, err = client.Get(context.Background(), key)
				}
				must(err)
				now := time.Now()
				latencies[i] = append(latencies[i], now.Sub(last).Seconds()*1e3)
				last = now
			}
		}(i)
	}
	running.Wait()
	elapsed := time.Since(begin).Seconds()
	var sorted []float64
	for _, callerLatencies := range latencies {
		sorted = append(sorted, callerLatencies...)
	}
	sort.Float64s(sorted)
	fmt.Printf("%.0f %.3f %.3f\n", float64(len(sorted))/elapsed, sorted[len(sorted)/2], sorted[len(sorted)*99/100])
}

// Puts a number of values, and waits until each watcher has got them all.
func watch(endpoint string, watchers, callers, connections, commands int) {
	var clients []*clientv3.Client
	for i := 0; i < connections; i++ {
		client := dial(endpoint)
		defer client.Close()
		clients = append(clients, client)
	}
	var running sync.WaitGroup
	for i := 0; i < watchers; i++ {
		responses := clients[i%connections].Watch(context.Background(), "key:", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-responses
		running.Add(1)
		go func() {
			defer running.Done()
			for count := 0; count < commands; {
				response := <-responses
				must(response.Err())
				count += len(response.Events)
			}
		}()
	}
	value := strings.Repeat("v", 64)
	var next int64
	begin := time.Now()
	for i := 0; i < callers; i++ {
		running.Add(1)
		go func(client *clientv3.Client) {
			defer running.Done()
			for number := atomic.AddInt64(&next, 1); number <= int64(commands); number = atomic.AddInt64(&next, 1) {
				_, err := client.Put(context.Background(), fmt.Sprintf("key:%012d", number), value)
				must(err)
			}
		}(clients[i%connections])
	}
	running.Wait()
	fmt.Printf("%.0f\n", float64(watchers*commands)/time.Since(begin).Seconds())
}

func main() {
	endpoints := flag.String("endpoints", "", "client endpoints of etcd, separated by commas")
	test := flag.String("test", "", "put, get, watch, workers or growth")
	callers := flag.Int("callers", 64, "number of callers")
	connections := flag.Int("connections", 8, "number of gRPC connections")
	length := flag.Duration("length", 3*time.Second, "duration of the measurement")
	watchers := flag.Int("watchers", 1000, "number of watchers")
	commands := flag.Int("commands", 2000, "number of values that the watchers wait for")
	lifetime := flag.Int("lifetime", 10, "seconds after which the lease of a worker expires")
	flag.Parse()
	if *test == "" {
		fmt.Println(leader(strings.Split(*endpoints, ",")))
		return
	}
	if *test == "workers" {
		runWorkers(strings.Split(*endpoints, ","), *lifetime)
		return
	}
	if *test == "growth" {
		runGrowth(strings.Split(*endpoints, ","), *watchers)
		return
	}
	if *test == "watch" {
		watch(*endpoints, *watchers, *callers, *connections, *commands)
		return
	}
	measure(*endpoints, *test, *callers, *connections, *length)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
