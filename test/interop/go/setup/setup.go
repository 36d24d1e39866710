// Package setup contains the start-up code that all tutorial programs share.
package setup

import (
	"context"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// Connect connects to the endpoint in the first argument, anonymously if user is empty.
func Connect(user, password string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints:   os.Args[1:2],
		DialTimeout: 60 * time.Second,
		Username:    user,
		Password:    password,
	})
}

// Start returns a client, a context that limits the program's time, and a function that ends both.
func Start() (*clientv3.Client, context.Context, func()) {
	log.SetFlags(0)
	client, err := Connect("", "")
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	return client, ctx, func() {
		cancel()
		client.Close()
	}
}
