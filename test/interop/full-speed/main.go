// The Go program of full-speed.slow.test.ts, which describes its arguments and its work.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/pkg/transport"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// repeat makes calls from all callers for the duration, and returns how many it made.
func repeat(callers int, duration time.Duration, call func(key string)) int64 {
	var calls int64
	var group sync.WaitGroup
	end := time.Now().Add(duration)
	for caller := 0; caller < callers; caller++ {
		group.Add(1)
		go func(key string) {
			defer group.Done()
			for more := true; more; more = time.Now().Before(end) {
				call(key)
				atomic.AddInt64(&calls, 1)
			}
		}("load/" + strconv.Itoa(caller))
	}
	group.Wait()
	return calls
}

func main() {
	url, caFile, phases := os.Args[1], os.Args[2], os.Args[3:]
	config := clientv3.Config{Endpoints: []string{url}}
	var err error
	if strings.HasPrefix(url, "https:") {
		config.TLS, err = transport.TLSInfo{TrustedCAFile: caFile}.ClientConfig()
		must(err)
	}
	client, err := clientv3.New(config)
	must(err)
	ctx := context.Background()

	holder, err := concurrency.NewSession(client, concurrency.WithTTL(30))
	must(err)
	waiter, err := concurrency.NewSession(client, concurrency.WithTTL(30))
	must(err)
	held := concurrency.NewMutex(holder, "lock")
	must(held.Lock(ctx))
	locked := make(chan error, 1)
	go func() { locked <- concurrency.NewMutex(waiter, "lock").Lock(ctx) }()
	watch := client.Watch(ctx, "load/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-watch

	for _, phase := range phases {
		var callers, size, ms int
		_, err = fmt.Sscanf(phase, "%d,%d,%d", &callers, &size, &ms)
		must(err)
		duration, value := time.Duration(ms)*time.Millisecond, strings.Repeat("v", size)
		puts := repeat(callers, duration, func(key string) {
			_, err := client.Put(ctx, key, value)
			must(err)
		})
		var events, revision int64
		for events < puts {
			response, open := <-watch
			must(response.Err())
			if !open {
				log.Fatal("the watch has ended")
			}
			events += int64(len(response.Events))
			revision = response.Header.Revision
		}
		gets := repeat(callers, duration, func(key string) {
			got, err := client.Get(ctx, key)
			must(err)
			if string(got.Kvs[0].Value) != value {
				log.Fatal("a get returned another value")
			}
		})
		_, err = client.Compact(ctx, revision)
		must(err)
		fmt.Printf("%s: %d puts, %d events, %d gets\n", phase, puts, events, gets)
	}

	if len(locked) > 0 {
		log.Fatal("the wait for the lock ended early: ", <-locked)
	}
	must(held.Unlock(ctx))
	must(<-locked)
	must(holder.Close())
	must(waiter.Close())
	fmt.Println("locked")
}
