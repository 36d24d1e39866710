// Spreads the runs evenly over the faults. A random choice would leave some of them out.

package failpoint

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/coreos/go-semver/semver"

	"go.etcd.io/etcd/tests/v3/framework/e2e"
)

func init() {
	allowed := regexp.MustCompile(os.Getenv("QUORATE_FAULTS_ALLOWED"))
	allFailpoints = slices.DeleteFunc(allFailpoints, func(fault Failpoint) bool {
		return !allowed.MatchString(fault.Name())
	})

	// To list the available faults, the suite would start its one program with --version dozens of times.
	readVersion := e2e.GetVersionFromBinary
	version := sync.OnceValues(func() (*semver.Version, error) { return readVersion(e2e.BinPath.Etcd) })
	e2e.GetVersionFromBinary = func(string) (*semver.Version, error) { return version() }
}

// leastRun returns the fault that has run least often. The random number breaks a tie.
func leastRun(faults []Failpoint, random int) Failpoint {
	runs := map[string]int{}
	for name := range strings.SplitSeq(os.Getenv("QUORATE_FAULTS_RUN"), ",") {
		runs[name]++
	}
	byRuns := func(a, b Failpoint) int { return runs[a.Name()] - runs[b.Name()] }
	least := slices.MinFunc(faults, byRuns)
	tied := slices.DeleteFunc(faults, func(fault Failpoint) bool { return byRuns(fault, least) > 0 })
	return tied[random%len(tied)]
}
