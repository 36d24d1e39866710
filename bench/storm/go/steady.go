package main

import (
	"context"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const (
	// More memory does not add connections, so the bystander stays modest.
	steadyConnections = 180
	steadyKey         = "bystander/steady"
	steadyPeriod      = time.Second
)

// A steadyPool is the bystander's connections. Each has one watch, which is never opened again, so a
// connection that the member closes counts as a lost watch too.
type steadyPool struct {
	clients []*clientv3.Client
	mutex   sync.Mutex
	// The error that ended each lost watch.
	losses []string
}

func openSteadyPool() *steadyPool {
	pool := &steadyPool{losses: []string{}}
	for range max(1, min(steadyConnections, scaled(steadyConnections))) {
		client := connect(grpc.WithContextDialer(dialFirstRunning))
		pool.clients = append(pool.clients, client)
		go pool.follow(must(openWatch(client, steadyKey)))
	}
	return pool
}

func (p *steadyPool) follow(stream pb.Watch_WatchClient) {
	err := receive(stream)
	for err == nil {
		err = receive(stream)
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.losses = append(p.losses, err.Error())
}

// notify gives every watch an event. The bystander's other writes are the ones that are measured.
func (p *steadyPool) notify(planned time.Time) {
	ctx, cancel := context.WithDeadline(context.Background(), planned.Add(callTimeout))
	defer cancel()
	_, _ = p.clients[0].Put(ctx, steadyKey, planned.String())
}

func (p *steadyPool) lostWatches() []string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.losses
}
