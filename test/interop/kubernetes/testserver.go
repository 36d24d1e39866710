// Package testserver replaces the one in k8s.io/apiserver, so that its storage tests run against
// another server instead of an embedded etcd. QUORATE_COMMAND starts it, with a word on each line.
package testserver

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/server/v3/embed"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
)

const startLimit = time.Minute

// NewTestConfig returns default settings, which the tests may change.
func NewTestConfig(t testing.TB) *embed.Config {
	cfg := embed.NewConfig()
	cfg.Dir = t.TempDir()
	return cfg
}

// RunEtcd starts a server that stops when the test ends.
func RunEtcd(t testing.TB, cfg *embed.Config) *kubernetes.Client {
	t.Helper()
	if cfg == nil {
		cfg = NewTestConfig(t)
	}
	endpoint := start(t, cfg)
	client, err := kubernetes.New(clientv3.Config{
		Endpoints:   []string{endpoint},
		DialTimeout: startLimit,
	})
	if err != nil {
		t.Fatal(err)
	}
	recorder := storagetesting.NewKubernetesRecorder(client.Kubernetes)
	client.KV = storagetesting.NewKVRecorder(client.KV, recorder)
	client.Kubernetes = recorder
	return client
}

// start returns the client URL once the server responds there.
func start(t testing.TB, cfg *embed.Config) string {
	words := strings.FieldsFunc(os.Getenv("QUORATE_COMMAND"), func(r rune) bool { return r == '\n' })
	if len(words) == 0 {
		t.Fatal("QUORATE_COMMAND is not set")
	}
	output, err := os.Create(cfg.Dir + "/output")
	if err != nil {
		t.Fatal(err)
	}
	flags := []string{
		"--data-dir", cfg.Dir + "/data",
		"--listen-client-urls", "http://127.0.0.1:0",
		"--advertise-client-urls", "http://127.0.0.1:0",
		"--listen-peer-urls", "http://127.0.0.1:0",
		"--log-format", "console",
		"--unsafe-no-fsync",
		fmt.Sprintf("--quota-backend-bytes=%d", cfg.QuotaBackendBytes),
		fmt.Sprintf("--max-request-bytes=%d", cfg.MaxRequestBytes),
		fmt.Sprintf("--watch-progress-notify-interval=%s", cfg.WatchProgressNotifyInterval),
	}
	command := exec.Command(words[0], append(words[1:], flags...)...)
	command.Stdout = output
	command.Stderr = output
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	for end := time.Now().Add(startLimit); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if endpoint := servedAt(output.Name()); endpoint != "" {
			return endpoint
		}
	}
	said, _ := os.ReadFile(output.Name())
	t.Fatalf("the server does not start:\n%s", said)
	return ""
}

// servedAt reads the address that the system chose from the log.
func servedAt(path string) string {
	said, _ := os.ReadFile(path)
	_, after, found := strings.Cut(string(said), "ready to serve client requests  address=")
	if !found {
		return ""
	}
	endpoint := url.URL{Scheme: "http", Host: strings.Fields(after)[0]}
	response, err := http.Get(endpoint.String() + "/health")
	if err != nil {
		return ""
	}
	response.Body.Close()
	return endpoint.String()
}
