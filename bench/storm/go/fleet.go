package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// More memory does not enlarge the fleet, so that a server which needs more can be timed too.
	fleetSize = 1000
	// An event that has not arrived this long after the storm counts as missed.
	fleetPatience = 25 * time.Second
)

// fleet has 1,000 clients watch one value of 1 MB, which changes as soon as all of them have it.
func fleet(setup *clientv3.Client) func(context.Context, *tally) {
	const key = "fleet"
	watches := make([]clientv3.WatchChan, min(fleetSize, scaled(fleetSize)))
	inParallel(len(watches), func(index int) {
		watches[index] = connect(newInstance()).Watch(context.Background(), key, clientv3.WithCreatedNotify())
		created := <-watches[index]
		check(created.Err())
	})
	return func(storm context.Context, t *tally) {
		t.checking.Add(1)
		defer t.checking.Done()
		patience, giveUp := context.WithCancel(context.Background())
		context.AfterFunc(storm, func() { time.AfterFunc(fleetPatience, giveUp) })
		var slowest time.Duration
		for storm.Err() == nil {
			start := time.Now()
			put, err := setup.Put(storm, key, randomValue(1_000_000))
			if err != nil {
				t.count(storm, err)
				time.Sleep(pauseOnError)
				continue
			}
			inParallel(len(watches), func(index int) {
				if receives(patience, watches[index], put.Header.Revision) {
					t.count(storm, nil)
				} else {
					t.missed.Add(1)
				}
			})
			slowest = max(slowest, time.Since(start))
		}
		if t.missed.Load() == 0 && slowest > 0 {
			text := fmt.Sprintf("the slowest put took %.1f s to reach all %d clients", slowest.Seconds(), len(watches))
			emit(fields{"type": "note", "text": text})
		}
	}
}

// receives skips earlier events, because a put that failed may still have been applied.
func receives(patience context.Context, watch clientv3.WatchChan, revision int64) bool {
	for {
		select {
		case <-patience.Done():
			return false
		case response, isOpen := <-watch:
			if !isOpen {
				return false
			}
			for _, event := range response.Events {
				if event.Kv.ModRevision >= revision {
					return event.Kv.ModRevision == revision
				}
			}
		}
	}
}
