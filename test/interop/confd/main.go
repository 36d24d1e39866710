// Command confd reads and watches settings with the calls of confd's etcd 3 backend: the ranges of
// all templates in one transaction, and a watch for each. It prints the settings on every change.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var templates = []string{"/web/", "/database/"}

func main() {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            strings.Split(os.Args[1], ","),
		DialTimeout:          5 * time.Second,
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 3 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	revision := read(client)
	changes := make(chan struct{})
	for _, prefix := range templates {
		go watch(client, prefix, revision+1, changes)
	}
	for range changes {
		read(client)
	}
}

func read(client *clientv3.Client) int64 {
	var ranges []clientv3.Op
	for _, prefix := range templates {
		sorted := clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend)
		ranges = append(ranges, clientv3.OpGet(prefix, clientv3.WithPrefix(), sorted))
	}
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		answer, err := client.Txn(ctx).Then(ranges...).Commit()
		cancel()
		if err != nil {
			log.Print(err)
			continue
		}
		for _, one := range answer.Responses {
			for _, kv := range one.GetResponseRange().Kvs {
				fmt.Printf("%s = %s\n", kv.Key, kv.Value)
			}
		}
		return answer.Header.Revision
	}
}

func watch(client *clientv3.Client, prefix string, revision int64, changes chan<- struct{}) {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithCreatedNotify()}
	for {
		from := append(options, clientv3.WithRev(revision))
		for answer := range client.Watch(context.Background(), prefix, from...) {
			if answer.Err() != nil {
				log.Print(answer.Err())
				break
			}
			revision = answer.Header.Revision + 1
			if len(answer.Events) > 0 {
				changes <- struct{}{}
			}
		}
	}
}
