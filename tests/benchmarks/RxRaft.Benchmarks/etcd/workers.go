package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// A worker has its own client, a lease that the client keeps alive, a key, and a watch for the end of the next worker's key.
type worker struct {
	session *concurrency.Session
	nextEnd clientv3.WatchChan
}

func partitionKey(number int) string {
	return fmt.Sprintf("partition:%d", number)
}

func startWorker(endpoints []string, number, lifetime int) worker {
	client := dial(endpoints...)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(lifetime))
	must(err)
	started := worker{session, client.Watch(context.Background(), partitionKey(number+1), clientv3.WithFilterPut())}
	started.claim(partitionKey(number))
	return started
}

func (w worker) claim(key string) {
	reply, err := w.session.Client().Txn(context.Background()).
		If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, "", clientv3.WithLease(w.session.Lease()))).
		Commit()
	must(err)
	if !reply.Succeeded {
		log.Fatalf("%s has another owner", key)
	}
}

// Answers each line of the input with a number: the count of workers, or the microseconds of a hand-over.
func runWorkers(endpoints []string, lifetime int) {
	var workers []worker
	counter := dial(endpoints...)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch input.Text() {
		case "add":
			workers = append(workers, startWorker(endpoints, len(workers), lifetime))
			fmt.Println(len(workers))
		case "count":
			reply, err := counter.Get(context.Background(), "partition:", clientv3.WithPrefix(), clientv3.WithCountOnly())
			must(err)
			fmt.Println(reply.Count)
		case "hand-over":
			last := len(workers) - 1
			begin := time.Now()
			must(workers[last].session.Close())
			<-workers[last-1].nextEnd
			workers[last-1].claim(partitionKey(last))
			fmt.Println(time.Since(begin).Microseconds())
			workers[last].session.Client().Close()
			workers = workers[:last]
		}
	}
}
