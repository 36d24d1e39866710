package main

import (
	"context"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const (
	leakers = 64
	// Go's client retries a refused connection for as long as its call waits.
	leakPatience = 2 * time.Second
)

// A leaker is one instance of the leaking application.
type leaker struct {
	address grpc.DialOption
	client  *clientv3.Client
}

// leaks calls `leak` as fast as the member responds, up to `attempts` times.
func leaks(attempts int, leak func(storm context.Context, from leaker) error) load {
	return func(*clientv3.Client) func(context.Context, *tally) {
		instances := make([]leaker, leakers)
		inParallel(leakers, func(index int) {
			address := newInstance()
			instances[index] = leaker{address, connect(address)}
			must(instances[index].client.Get(context.Background(), "warm-up"))
		})
		return func(storm context.Context, t *tally) {
			var started atomic.Int64
			inParallel(leakers, func(index int) {
				for storm.Err() == nil && started.Add(1) <= int64(scaled(attempts)) {
					err := leak(storm, instances[index])
					t.count(storm, err)
					if err != nil {
						time.Sleep(pauseOnError)
					}
				}
			})
		}
	}
}

func leakConnection(storm context.Context, from leaker) error {
	ctx, cancel := context.WithTimeout(storm, leakPatience)
	defer cancel()
	_, err := connect(from.address).Get(ctx, "warm-up")
	return err
}

func leakStream(_ context.Context, from leaker) error {
	_, err := openWatch(from.client, "leaked")
	return err
}

func leakLease(storm context.Context, from leaker) error {
	_, err := from.client.Grant(storm, 3600)
	return err
}
