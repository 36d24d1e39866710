// The real etcd, with gofail's HTTP endpoint. Without the endpoint, the suite skips every scenario.
package main

import (
	"os"

	_ "go.etcd.io/gofail/runtime"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	etcdmain.Main(os.Args)
}
