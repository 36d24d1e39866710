package main

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	expiringLeaseCount = 100_000
	leasePrefix        = "leased/"
	// Each granter attaches the keys of this many leases in one transaction.
	leaseBatch = 50
	granters   = 200
	// The load reports that it is ready this long before the leases expire.
	leadTime     = 3 * time.Second
	longestSetup = time.Minute
)

// expiringLeases grants leases that all expire in the same second, each with one key. It must be the
// last load to prepare, because its clock is running.
func expiringLeases(setup *clientv3.Client) func(context.Context, *tally) {
	ctx := context.Background()
	leaseCount := int64(scaled(expiringLeaseCount))
	estimate := timeToGrant(setup, leaseCount)
	readyAt := time.Now().Add(min(estimate, longestSetup))
	expiry := readyAt.Add(leadTime)
	leasesPerKey := 1
	if isFull {
		// A member counts each leased key at the average length of all keys, which the fill makes huge.
		leasesPerKey = leaseBatch
	}
	var claimed, granted atomic.Int64
	inParallel(granters, func(int) {
		for claimed.Add(leaseBatch) <= leaseCount {
			keys := make([]clientv3.Op, 0, leaseBatch)
			for len(keys) < leaseBatch && time.Now().Before(readyAt) {
				lease := must(setup.Grant(ctx, int64(math.Ceil(time.Until(expiry).Seconds())))).ID
				keys = append(keys, clientv3.OpPut(fmt.Sprintf("%s%x", leasePrefix, lease), "", clientv3.WithLease(lease)))
			}
			if len(keys) == 0 {
				return
			}
			must(setup.Txn(ctx).Then(keys[:max(1, len(keys)/leasesPerKey)]...).Commit())
			granted.Add(int64(len(keys)))
		}
	})
	if granted.Load() < leaseCount {
		emit(fields{"type": "note", "text": fmt.Sprintf("only %d%% of the leases were granted in time", granted.Load()*100/leaseCount)})
	}
	deletions := setup.Watch(ctx, leasePrefix, clientv3.WithPrefix(), clientv3.WithFilterPut())
	time.Sleep(time.Until(readyAt))
	return func(storm context.Context, t *tally) {
		for response := range deletions {
			for range len(response.Events) * leasesPerKey {
				t.count(storm, nil)
			}
		}
	}
}

// timeToGrant estimates how long the grants will take, with a margin. Its own leases stay, because
// revoking them can take far longer than granting them.
func timeToGrant(setup *clientv3.Client, leaseCount int64) time.Duration {
	const margin = 1.5
	sample := scaled(3200)
	grantSample := func() {
		inParallel(granters, func(int) {
			for range sample / granters {
				must(setup.Grant(context.Background(), 3600))
			}
		})
	}
	// The first round warms the server up.
	grantSample()
	start := time.Now()
	grantSample()
	return time.Duration(float64(time.Since(start))*float64(leaseCount)/float64(sample)*margin) + 2*time.Second
}
