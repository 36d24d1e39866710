// Lease binds a key to a lease of five seconds and sees the key expire.
package main

import (
	"fmt"
	"log"
	"time"

	"go.etcd.io/etcd/clientv3"

	"tutorial/setup"
)

func main() {
	client, ctx, stop := setup.Start()
	defer stop()

	// Taken before the request, so the server's five seconds start later.
	granted := time.Now()
	lease, err := client.Grant(ctx, 5)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("granted a lease of %d s\n", lease.TTL)

	put, err := client.Put(ctx, "lease/key", "short-lived", clientv3.WithLease(lease.ID))
	if err != nil {
		log.Fatal(err)
	}
	got, err := client.Get(ctx, "lease/key")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("the key is there: %q, with the lease: %t\n", got.Kvs[0].Value,
		clientv3.LeaseID(got.Kvs[0].Lease) == lease.ID)
	ttl, err := client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("the lease of %d s holds %q\n", ttl.GrantedTTL, ttl.Keys)

	// Starts at the revision after the put, so that nothing is missed.
	for response := range client.Watch(ctx, "lease/key", clientv3.WithRev(put.Header.Revision+1)) {
		if err := response.Err(); err != nil {
			log.Fatal(err)
		}
		fmt.Printf("the key is gone: %s\n", response.Events[0].Type)
		break
	}
	took := time.Since(granted)
	fmt.Printf("not before its time: %t, soon after it: %t\n",
		took >= 5*time.Second, took < 10*time.Second)

	got, err = client.Get(ctx, "lease/key")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("get: %d found\n", got.Count)
	ttl, err = client.TimeToLive(ctx, lease.ID)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("the lease has %d s to live\n", ttl.TTL)
	_, err = client.Revoke(ctx, lease.ID)
	fmt.Printf("revoke: %v\n", err)
	_, err = client.Put(ctx, "lease/key", "too late", clientv3.WithLease(lease.ID))
	fmt.Printf("put: %v\n", err)
}
