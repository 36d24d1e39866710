package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	callPeriod   = 100 * time.Millisecond
	callTimeout  = 5 * time.Second
	bystanderKey = "bystander/key"
)

var (
	leaseSeconds = 5
	// How long the last checks wait for a cluster that has not recovered.
	lastTimeout = 2 * time.Second
)

// A bystander is a well-behaved client that takes no part in the storm.
type bystander struct {
	client     *clientv3.Client
	lock       atomic.Pointer[concurrency.Mutex]
	leasesLost atomic.Int64
	// The revisions of acknowledged writes, and of received events.
	written, seen sync.Map
}

// runBystander connects, and starts to work at the first signal. It also probes the members after
// the second, and stops at the third.
func runBystander() {
	if isPatient {
		leaseSeconds, lastTimeout = 15, 20*time.Second
	}
	pool := openSteadyPool()
	emit(fields{"type": "connected"})
	<-signals
	b := &bystander{client: pool.clients[0]}
	running, stop := context.WithCancel(context.Background())
	first := must(b.client.Put(running, bystanderKey, "")).Header
	session := must(b.acquire(running))
	go b.hold(running, session)
	go b.watch(first.Revision + 1)
	go onSchedule(running.Done(), steadyPeriod, pool.notify)
	go func() {
		emit(fields{"type": "ready"})
		<-signals
		go onSchedule(running.Done(), callPeriod, probe)
		<-signals
		stop()
	}()
	// This also waits for the writes in flight, which would otherwise escape the percentiles.
	onSchedule(running.Done(), callPeriod, b.write)
	b.checkLock()
	emit(fields{
		"type":         "summary",
		"leasesLost":   b.leasesLost.Load(),
		"missedEvents": b.missedEvents(),
		"lostWatches":  pool.lostWatches(),
		"elections":    max(b.highestTerm(), first.RaftTerm) - first.RaftTerm,
	})
}

// dialFirstRunning keeps the bystander on the storm's member for as long as that process exists.
func dialFirstRunning(ctx context.Context, _ string) (connection net.Conn, err error) {
	for _, member := range members {
		if connection, err = new(net.Dialer).DialContext(ctx, "tcp", member); err == nil {
			break
		}
	}
	return connection, err
}

// acquire takes a new lock each time, so that it never waits for a lease that it has given up.
func (b *bystander) acquire(ctx context.Context) (*concurrency.Session, error) {
	session, err := concurrency.NewSession(b.client, concurrency.WithTTL(leaseSeconds))
	if err != nil {
		return nil, err
	}
	lock := concurrency.NewMutex(session, fmt.Sprintf("bystander/lock-%x", session.Lease()))
	if err := lock.Lock(ctx); err != nil {
		session.Orphan()
		return nil, err
	}
	b.lock.Store(lock)
	return session, nil
}

// hold counts each session that ends: the lease has expired, or no renewal was answered in time.
func (b *bystander) hold(running context.Context, session *concurrency.Session) {
	for running.Err() == nil {
		if session != nil {
			<-session.Done()
			b.lose()
		}
		time.Sleep(callPeriod)
		session, _ = b.acquire(running)
	}
}

func (b *bystander) lose() {
	if b.lock.Swap(nil) != nil {
		b.leasesLost.Add(1)
	}
}

// checkLock finds a loss that the session has not noticed yet.
func (b *bystander) checkLock() {
	ctx, cancel := context.WithTimeout(context.Background(), lastTimeout)
	defer cancel()
	if lock := b.lock.Load(); lock != nil {
		if owned, err := b.client.Txn(ctx).If(lock.IsOwner()).Commit(); err == nil && !owned.Succeeded {
			b.lose()
		}
	}
}

func (b *bystander) watch(revision int64) {
	for response := range b.client.Watch(context.Background(), bystanderKey, clientv3.WithRev(revision)) {
		for _, event := range response.Events {
			b.seen.Store(event.Kv.ModRevision, true)
		}
	}
}

func (b *bystander) write(planned time.Time) {
	ctx, cancel := context.WithDeadline(context.Background(), planned.Add(callTimeout))
	defer cancel()
	response, err := b.client.Put(ctx, bystanderKey, planned.String())
	if err == nil {
		b.written.Store(response.Header.Revision, true)
	}
	emitCall("write", planned, err)
}

// probe asks every member for /health, and reports the slowest.
func probe(planned time.Time) {
	var failure atomic.Pointer[error]
	inParallel(len(members), func(index int) {
		if err := askHealth(members[index]); err != nil {
			failure.Store(&err)
		}
	})
	if err := failure.Load(); err != nil {
		emitCall("probe", planned, *err)
	} else {
		emitCall("probe", planned, nil)
	}
}

var healthClient = sync.OnceValue(func() *http.Client {
	return &http.Client{Timeout: callTimeout, Transport: &http.Transport{TLSClientConfig: tlsConfig.Clone()}}
})

func askHealth(member string) error {
	response, err := healthClient().Get("https://" + member + "/health")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", member, body)
	}
	return err
}

func emitCall(kind string, planned time.Time, err error) {
	elapsed := time.Since(planned)
	event := fields{"type": kind, "plannedAt": planned.UnixMilli(), "ms": elapsed.Seconds() * 1000}
	if err != nil {
		event["error"] = err.Error()
	}
	emit(event)
}

// missedEvents counts the acknowledged writes whose events do not arrive in time.
func (b *bystander) missedEvents() (missed int) {
	deadline := time.Now().Add(lastTimeout)
	b.written.Range(func(revision, _ any) bool {
		for {
			if _, isSeen := b.seen.Load(revision); isSeen {
				return true
			}
			if time.Now().After(deadline) {
				missed++
				return true
			}
			time.Sleep(10 * time.Millisecond)
		}
	})
	return missed
}

func (b *bystander) highestTerm() (term uint64) {
	ctx, cancel := context.WithTimeout(context.Background(), lastTimeout)
	defer cancel()
	terms := make([]uint64, len(members))
	// The bystander's own client would dial the first member each time.
	client := connect()
	inParallel(len(members), func(index int) {
		if status, err := client.Status(ctx, members[index]); err == nil {
			terms[index] = status.RaftTerm
		}
	})
	for _, each := range terms {
		term = max(term, each)
	}
	return term
}
