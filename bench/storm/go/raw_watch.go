package main

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// openWatch avoids clientv3's watcher, which puts all watches on one stream and hides its failures.
func openWatch(client *clientv3.Client, key string) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(context.Background())
	if err != nil {
		return nil, err
	}
	create := &pb.WatchCreateRequest{Key: []byte(key)}
	// If this fails, Recv returns the reason.
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	return stream, receive(stream)
}

// receive reads one response, and turns a cancellation into an error.
func receive(stream pb.Watch_WatchClient) error {
	response, err := stream.Recv()
	if err == nil && response.Canceled {
		return errors.New(response.CancelReason)
	}
	return err
}
