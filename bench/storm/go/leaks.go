package main

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const (
	leakers = 64
	// Go's client retries a refused connection for as long as its call waits.
	leakPatience = 2 * time.Second
)

// fromOwnAddress lets a member tell the leaking client from the bystander.
var fromOwnAddress = sync.OnceValue(func() grpc.DialOption {
	source := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}
	listener, err := net.ListenTCP("tcp", source)
	if err != nil {
		emit(fields{"type": "note", "text": "the leak shares the bystander's address: " + err.Error()})
		return grpc.EmptyDialOption{}
	}
	check(listener.Close())
	dialer := net.Dialer{LocalAddr: source}
	return grpc.WithContextDialer(func(ctx context.Context, member string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", member)
	})
})

// leaks calls `leak` as fast as the member responds, up to `attempts` times. Each leaker has a client.
func leaks(attempts int, leak func(storm context.Context, client *clientv3.Client) error) load {
	return func(*clientv3.Client) func(context.Context, *tally) {
		clients := make([]*clientv3.Client, leakers)
		inParallel(leakers, func(index int) {
			clients[index] = connect(fromOwnAddress())
			must(clients[index].Get(context.Background(), "warm-up"))
		})
		return func(storm context.Context, t *tally) {
			var started atomic.Int64
			inParallel(leakers, func(index int) {
				for storm.Err() == nil && started.Add(1) <= int64(scaled(attempts)) {
					err := leak(storm, clients[index])
					t.count(storm, err)
					if err != nil {
						time.Sleep(pauseOnError)
					}
				}
			})
		}
	}
}

func leakConnection(storm context.Context, _ *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(storm, leakPatience)
	defer cancel()
	_, err := connect(fromOwnAddress()).Get(ctx, "warm-up")
	return err
}

// leakStream avoids clientv3's watcher, which would put all watches on one stream.
func leakStream(_ context.Context, client *clientv3.Client) error {
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(context.Background())
	if err != nil {
		return err
	}
	create := &pb.WatchCreateRequest{Key: []byte("leaked")}
	// If this fails, Recv returns the reason.
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	created, err := stream.Recv()
	if err == nil && created.Canceled {
		return errors.New(created.CancelReason)
	}
	return err
}

func leakLease(storm context.Context, client *clientv3.Client) error {
	_, err := client.Grant(storm, 3600)
	return err
}
