// The clients of the storm benchmark, written with etcd's own library.
//
//	clients [flags] bystander
//	clients [flags] LOAD...
//	clients latency IMAGE FOLDER
//
// The program prepares itself and prints a line of JSON. It goes on when it reads a line, prints its
// results as more lines of JSON, and exits when its input is closed.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

var (
	// Clients connect to the first member.
	members   []string
	tlsConfig *tls.Config
	memoryMiB int
	isFull    bool
	isPatient bool
	// Receives one value for each line of input.
	signals = make(chan struct{}, 8)
	output  sync.Mutex
)

type fields map[string]any

func main() {
	log.SetFlags(0)
	addresses := flag.String("members", "", "host:port of each member, separated by commas")
	certificate := flag.String("certificate", "", "the file with the certificate to trust")
	duration := flag.Duration("duration", 10*time.Second, "how long the loads run")
	flag.BoolVar(&isFull, "full", false, "fill most of the memory for keys before the loads")
	flag.BoolVar(&isPatient, "patient", false, "allow for a busy machine, and count the duration from the first refusal")
	flag.IntVar(&memoryMiB, "memory", 512, "each member's memory in MiB, to which the loads are scaled")
	flag.Parse()
	go readSignals()
	if flag.Arg(0) == "latency" {
		serveSlowly(flag.Arg(1), flag.Arg(2))
	}
	members = strings.Split(*addresses, ",")
	tlsConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	tlsConfig.RootCAs.AppendCertsFromPEM(must(os.ReadFile(*certificate)))
	if flag.Arg(0) == "bystander" {
		runBystander()
	} else {
		runLoads(flag.Args(), *duration)
	}
}

// scaled takes an amount that suits members of 512 MiB. The first 64 MiB hold the program.
func scaled(amount int) int {
	return amount * (memoryMiB - 64) / (512 - 64)
}

func readSignals() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		signals <- struct{}{}
	}
	os.Exit(1)
}

func emit(event fields) {
	output.Lock()
	defer output.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(event))
}

// connect returns a client with a connection of its own.
func connect(options ...grpc.DialOption) *clientv3.Client {
	return connectTo(members[0], options...)
}

func connectTo(member string, options ...grpc.DialOption) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{
		Endpoints:   []string{member},
		TLS:         tlsConfig.Clone(),
		Logger:      zap.NewNop(),
		DialOptions: options,
	}))
}

// onSchedule starts `call` at fixed times without waiting for earlier calls, until `done` is closed.
// It returns when all calls have returned.
func onSchedule(done <-chan struct{}, period time.Duration, call func(planned time.Time)) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for planned := time.Now(); ; planned = planned.Add(period) {
		select {
		case <-done:
			return
		case <-time.After(time.Until(planned)):
			calls.Add(1)
			go func() {
				defer calls.Done()
				call(planned)
			}()
		}
	}
}

func inParallel(count int, call func(index int)) {
	var calls sync.WaitGroup
	for index := range count {
		calls.Add(1)
		go func() {
			defer calls.Done()
			call(index)
		}()
	}
	calls.Wait()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
