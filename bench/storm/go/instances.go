package main

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
)

var instanceCount atomic.Int64

// newInstance returns a dialer with a loopback address of its own. A real application has an address
// for each instance, so a member cannot find its load by looking at one of them.
func newInstance() grpc.DialOption {
	if !hasManyAddresses() {
		return grpc.EmptyDialOption{}
	}
	dialer := net.Dialer{LocalAddr: instanceAddress(instanceCount.Add(1))}
	return grpc.WithContextDialer(func(ctx context.Context, member string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", member)
	})
}

// instanceAddress counts from 127.1.0.1, which leaves 127.0.0.1 to the bystander.
func instanceAddress(index int64) *net.TCPAddr {
	const hosts = 254
	subnet := index / hosts
	return &net.TCPAddr{IP: net.IPv4(127, byte(1+subnet/256), byte(subnet), byte(1+index%hosts))}
}

// Linux binds all of 127.0.0.0/8, but other systems may have only 127.0.0.1.
var hasManyAddresses = sync.OnceValue(func() bool {
	listener, err := net.ListenTCP("tcp", instanceAddress(0))
	if err != nil {
		emit(fields{"type": "note", "text": "all instances share the bystander's address: " + err.Error()})
		return false
	}
	check(listener.Close())
	return true
})
