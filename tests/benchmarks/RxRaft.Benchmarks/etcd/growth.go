package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"sort"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// The same figures as in ObservedBank.cs.
const watchingClients, putInterval, keyStep = 20, 10 * time.Millisecond, 7919

// Watches each key. Each line of the input has a number of puts, and is answered with the median delay of their events, in ms.
func runGrowth(endpoints []string, keys int) {
	start, delays := time.Now(), make(chan time.Duration, 1<<20)
	var watching sync.WaitGroup
	for first := 0; first < watchingClients; first++ {
		watching.Add(1)
		go func(first int, client *clientv3.Client) {
			defer watching.Done()
			for key := first; key < keys; key += watchingClients {
				go reportDelays(client.Watch(context.Background(), fmt.Sprint("a", key)), start, delays)
			}
		}(first, dial(endpoints...))
	}
	watching.Wait()

	writer := dial(endpoints...)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		puts, err := strconv.Atoi(input.Text())
		must(err)
		for n, begin := 0, time.Now(); n < puts; n++ {
			time.Sleep(time.Until(begin.Add(time.Duration(n) * putInterval)))
			go func(key int) {
				_, err := writer.Put(context.Background(), fmt.Sprint("a", key), time.Since(start).String())
				must(err)
			}(n * keyStep % keys)
		}
		milliseconds := make([]float64, puts)
		for n := range milliseconds {
			milliseconds[n] = (<-delays).Seconds() * 1000
		}
		sort.Float64s(milliseconds)
		fmt.Println(milliseconds[puts/2])
	}
}

// Each value is the time of its put.
func reportDelays(replies clientv3.WatchChan, start time.Time, delays chan<- time.Duration) {
	for reply := range replies {
		for _, event := range reply.Events {
			sent, err := time.ParseDuration(string(event.Kv.Value))
			must(err)
			delays <- time.Since(start) - sent
		}
	}
}
