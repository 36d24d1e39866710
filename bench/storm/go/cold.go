package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The store has three times the memory of a member.
const (
	coldKeys       = 200_000
	coldValueBytes = 8000
	coldPrefix     = "cold/"
	pageKeys       = 500
)

var coldFill sync.Once

// coldKey scatters the keys, so that neighbours in a list were not written together.
func coldKey(index int) string {
	return fmt.Sprintf("%s%08x", coldPrefix, uint32(index)*2654435761)
}

// withColdStore fills the store once, and makes the member with the slow disk the leader.
func withColdStore(run func(client *clientv3.Client, storm context.Context, t *tally)) load {
	return func(setup *clientv3.Client) func(context.Context, *tally) {
		coldFill.Do(func() {
			const writers = 50
			value := randomValue(coldValueBytes)
			inParallel(writers, func(writer int) {
				for index := writer; index < scaled(coldKeys); index += writers {
					retried(func() error {
						_, err := setup.Put(context.Background(), coldKey(index), value)
						return err
					})
				}
			})
			retried(func() error { return takeLeadership(setup) })
		})
		client := connect()
		must(client.Get(context.Background(), "warm-up"))
		return func(storm context.Context, t *tally) { run(client, storm, t) }
	}
}

// retried outlasts an election during the setup.
func retried(call func() error) {
	err := call()
	for attempt := 0; err != nil && attempt < 10; attempt++ {
		time.Sleep(time.Second)
		err = call()
	}
	check(err)
}

func takeLeadership(setup *clientv3.Client) error {
	ctx := context.Background()
	own := must(setup.Status(ctx, members[0])).Header.MemberId
	for _, member := range members {
		status := must(setup.Status(ctx, member))
		if status.Leader == status.Header.MemberId {
			leader := connectTo(member)
			defer leader.Close()
			_, err := leader.MoveLeader(ctx, own)
			return err
		}
	}
	return fmt.Errorf("no member leads")
}

func coldGets(client *clientv3.Client, storm context.Context, t *tally) {
	inParallel(16, func(int) {
		for storm.Err() == nil {
			_, err := client.Get(storm, coldKey(rand.IntN(scaled(coldKeys))))
			t.count(storm, err)
		}
	})
}

func coldPages(client *clientv3.Client, storm context.Context, t *tally) {
	end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(coldPrefix))
	for from := coldPrefix; storm.Err() == nil; {
		page, err := client.Get(storm, from, end, clientv3.WithLimit(pageKeys))
		t.count(storm, err)
		from = coldPrefix
		if err == nil && page.More {
			from = string(page.Kvs[pageKeys-1].Key) + "\x00"
		}
	}
}

// coldSnapshots counts megabytes, because one snapshot may outlast the storm.
func coldSnapshots(client *clientv3.Client, storm context.Context, t *tally) {
	for storm.Err() == nil {
		snapshot, err := client.Snapshot(storm)
		for err == nil {
			if _, err = io.CopyN(io.Discard, snapshot, 1_000_000); err == nil {
				t.count(storm, nil)
			}
		}
		if err != io.EOF {
			t.count(storm, err)
			time.Sleep(pauseOnError)
		}
	}
}
