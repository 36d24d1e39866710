// The contender counts under a lock, with a read and a write that only the lock keeps together.
package main

import (
	"context"
	"log"
	"os"
	"strconv"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx := context.Background()
	rounds, err := strconv.Atoi(os.Args[2])
	check(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]})
	check(err)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(3600))
	check(err)
	mutex := concurrency.NewMutex(session, "/lock")
	for round := 0; round < rounds; round++ {
		check(mutex.Lock(ctx))
		read, err := client.Get(ctx, "/tally")
		check(err)
		_, err = client.Put(ctx, "/tally", string(read.Kvs[0].Value)+"g")
		check(err)
		check(mutex.Unlock(ctx))
	}
}
