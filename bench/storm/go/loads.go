package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
)

const (
	warmUpPuts   = 3000
	pauseOnError = 100 * time.Millisecond
)

// A load stores its data, and returns a function that runs until the storm's context ends.
type load func(setup *clientv3.Client) func(storm context.Context, t *tally)

var loads = map[string]load{
	"small-lists":    lists("small/", 500, 200, 3000, 30),
	"large-lists":    lists("large/", 2000, 10_000, 100, 1),
	"reconnects":     reconnects,
	"leases":         expiringLeases,
	"stuck-watchers": stuckWatchers,
	"fleet":          fleet,
	"large-puts":     puts("large-puts/", 1_000_000, 20),
	"small-puts":     puts("small-puts/", 1000, 1000),
	"cold-gets":      withColdStore(coldGets),
	"cold-pages":     withColdStore(coldPages),
	"cold-snapshots": withColdStore(coldSnapshots),

	"leaked-connections": leaks(15_000, leakConnection),
	"leaked-streams":     leaks(300_000, leakStream),
	// More would fill the store, and NOSPACE stops the bystander too.
	"leaked-leases": leaks(250_000, leakLease),
}

// refusal ends when a member first refuses a call of the storm for lack of memory.
var refusal, markRefusal = context.WithCancel(context.Background())

// A tally counts the calls that end during the storm.
type tally struct {
	sync.Mutex
	done   int
	errors map[string]int
	// The report waits for a load that is still checking for missed events.
	checking sync.WaitGroup
	missed   atomic.Int64
}

func (t *tally) count(storm context.Context, err error) {
	t.Lock()
	defer t.Unlock()
	if storm.Err() != nil {
		return
	}
	if err == nil {
		t.done++
	} else {
		t.errors[err.Error()]++
		if strings.Contains(err.Error(), "the member is short of memory") {
			markRefusal()
		}
	}
}

func runLoads(names []string, duration time.Duration) {
	setup := connect()
	inParallel(30, func(int) {
		for range warmUpPuts / 30 {
			must(setup.Put(context.Background(), "warm-up", "value"))
		}
	})
	if isFull {
		fillKeys(setup)
	}
	runs := make([]func(context.Context, *tally), len(names))
	for index, name := range names {
		if loads[name] == nil {
			log.Fatalf("unknown load %q", name)
		}
		runs[index] = loads[name](setup)
	}
	if isFull {
		reportFill()
	}
	emit(fields{"type": "ready"})
	<-signals
	// The server sees no deadline, so it cannot fail calls shortly before the storm ends.
	storm, stop := context.WithCancel(context.Background())
	tallies := make([]*tally, len(names))
	for index, run := range runs {
		tallies[index] = &tally{errors: map[string]int{}}
		go run(storm, tallies[index])
	}
	if isPatient {
		<-refusal.Done()
	}
	time.Sleep(duration)
	stop()
	work := make([]fields, len(names))
	for index, t := range tallies {
		t.checking.Wait()
		t.Lock()
		work[index] = fields{"load": names[index], "done": t.done, "errors": t.errors, "missedEvents": t.missed.Load()}
	}
	emit(fields{"type": "work", "work": work})
	<-signals
}

// lists has each client list all of `keys` keys, again and again.
func lists(prefix string, keys, valueBytes, clients, connections int) load {
	return func(setup *clientv3.Client) func(context.Context, *tally) {
		const writers = 20
		inParallel(writers, func(writer int) {
			for key := writer; key < scaled(keys); key += writers {
				must(setup.Put(context.Background(), fmt.Sprint(prefix, key), randomValue(valueBytes)))
			}
		})
		pool := make([]*clientv3.Client, connections)
		for index := range pool {
			pool[index] = connect(grpc.WithDefaultCallOptions(grpc.ForceCodecV2(discardingCodec{})))
			must(pool[index].Get(context.Background(), "warm-up"))
		}
		return func(storm context.Context, t *tally) {
			inParallel(scaled(clients), func(index int) {
				for storm.Err() == nil {
					_, err := pool[index%connections].Get(storm, prefix, clientv3.WithPrefix())
					t.count(storm, err)
					if err != nil {
						time.Sleep(pauseOnError)
					}
				}
			})
		}
	}
}

// reconnects has 1,000 clients connect at once, read a key, and start over every 2 s.
func reconnects(*clientv3.Client) func(context.Context, *tally) {
	return func(storm context.Context, t *tally) {
		inParallel(scaled(1000), func(int) {
			address := newInstance()
			for storm.Err() == nil {
				next := time.After(2 * time.Second)
				client := connect(address)
				_, err := client.Get(storm, "warm-up")
				t.count(storm, err)
				<-next
				client.Close()
			}
		})
	}
}

// stuckWatchers opens 1,000 streams that are never read, and writes 2 MB/s to their keys.
func stuckWatchers(setup *clientv3.Client) func(context.Context, *tally) {
	const prefix = "watched/"
	create := &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
	request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
	inParallel(10, func(int) {
		// clientv3's watcher would read the stream into memory, and so would a growing window.
		watches := pb.NewWatchClient(connect(newInstance(), grpc.WithStaticStreamWindowSize(1<<16)).ActiveConnection())
		for range scaled(100) {
			stream := must(watches.Watch(context.Background()))
			check(stream.Send(request))
			must(stream.Recv())
		}
	})
	return puts(prefix, 10_000, 200)(setup)
}

// puts writes to 100 keys at a fixed rate, however slowly the cluster responds.
func puts(prefix string, valueBytes, perSecond int) load {
	return func(*clientv3.Client) func(context.Context, *tally) {
		client := connect()
		must(client.Get(context.Background(), "warm-up"))
		// Each put takes another slice, so that the values do not compress well.
		const spare = 1 << 20
		values := randomValue(valueBytes + spare)
		var sent atomic.Int64
		return func(storm context.Context, t *tally) {
			onSchedule(storm.Done(), time.Second/time.Duration(scaled(perSecond)), func(time.Time) {
				n := int(sent.Add(1))
				_, err := client.Put(storm, fmt.Sprint(prefix, n%100), values[n*valueBytes%spare:][:valueBytes])
				t.count(storm, err)
			})
		}
	}
}

func randomValue(size int) string {
	value := make([]byte, size)
	must(rand.Read(value))
	return string(value)
}

// discardingCodec does not decode responses, which would take more CPU time than serving them.
type discardingCodec struct{}

func (discardingCodec) Name() string { return "proto" }

func (discardingCodec) Marshal(message any) (mem.BufferSlice, error) {
	return encoding.GetCodecV2("proto").Marshal(message)
}

func (discardingCodec) Unmarshal(mem.BufferSlice, any) error { return nil }
