package main

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	fullShare = 0.87
	// Long keys fill the memory in seconds.
	fillKeyBytes = 4000
	fillBatch    = 100
	fillers      = 4
	// The memory of one of the expiring leases, with its share of their keys.
	leaseBytes = 900
)

// fillKeys adds keys until they and the leases to come take `fullShare` of the memory for keys.
func fillKeys(setup *clientv3.Client) {
	leasesBytes := float64(scaled(expiringLeaseCount) * leaseBytes)
	for used, limit := keyMemory(members[0]); used+leasesBytes < fullShare*limit; used, limit = keyMemory(members[0]) {
		inParallel(max(1, scaled(fillers)), func(int) {
			keys := make([]clientv3.Op, fillBatch)
			for index := range keys {
				keys[index] = clientv3.OpPut("fill/"+randomValue(fillKeyBytes), "")
			}
			retried(func() error {
				_, err := setup.Txn(context.Background()).Then(keys...).Commit()
				return err
			})
		})
	}
}

// reportFill names each member's limit for keys, and how much of it is taken.
func reportFill() {
	text := "ran without the fill: the server reports no memory limit for keys"
	var shares []string
	for _, member := range members {
		if used, limit := keyMemory(member); limit > 0 {
			shares = append(shares, fmt.Sprintf("%.0f%% of %.0f MiB", 100*used/limit, limit/(1<<20)))
		}
	}
	if len(shares) > 0 {
		text = "keys and leases began at " + strings.Join(shares, ", ")
	}
	emit(fields{"type": "note", "text": text})
}

// keyMemory returns zeros for etcd, which has no such metrics.
func keyMemory(member string) (usedBytes, limitBytes float64) {
	response := must(healthClient().Get("https://" + member + "/metrics"))
	defer response.Body.Close()
	metrics := string(must(io.ReadAll(response.Body)))
	gauge := func(name string) float64 {
		match := regexp.MustCompile(`\n` + name + ` (\S+)`).FindStringSubmatch(metrics)
		if match == nil {
			return 0
		}
		return must(strconv.ParseFloat(match[1], 64))
	}
	return gauge("quorate_key_memory_bytes"), gauge("quorate_key_memory_limit_bytes")
}
