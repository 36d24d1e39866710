// Auth enables authentication, works as a user with limited permissions, and disables it again.
package main

import (
	"fmt"
	"log"

	"go.etcd.io/etcd/clientv3"

	"tutorial/setup"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	nobody, ctx, stop := setup.Start()
	defer stop()
	var err error

	for _, name := range []string{"root", "ann"} {
		_, err = nobody.UserAdd(ctx, name, name+"'s password")
		must(err)
	}
	_, err = nobody.RoleAdd(ctx, "config")
	must(err)
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	_, err = nobody.RoleGrantPermission(ctx, "config", "config/", "config0", readWrite)
	must(err)
	_, err = nobody.UserGrantRole(ctx, "root", "root")
	must(err)
	_, err = nobody.UserGrantRole(ctx, "ann", "config")
	must(err)
	_, err = nobody.AuthEnable(ctx)
	must(err)

	_, err = nobody.Get(ctx, "config/color")
	fmt.Printf("nobody: %v\n", err)
	_, err = setup.Connect("ann", "a guess")
	fmt.Printf("a guess: %v\n", err)

	ann, err := setup.Connect("ann", "ann's password")
	must(err)
	defer ann.Close()
	root, err := setup.Connect("root", "root's password")
	must(err)
	defer root.Close()
	_, err = ann.Put(ctx, "config/color", "red")
	must(err)
	_, err = ann.Put(ctx, "other", "red")
	fmt.Printf("ann elsewhere: %v\n", err)
	_, err = ann.UserList(ctx)
	fmt.Printf("ann lists users: %v\n", err)

	// This invalidates all tokens, and the clients silently log in again.
	_, err = root.AuthDisable(ctx)
	must(err)
	_, err = nobody.AuthEnable(ctx)
	must(err)
	got, err := ann.Get(ctx, "config/color")
	must(err)
	fmt.Printf("ann again: %s\n", got.Kvs[0].Value)
	events := ann.Watch(ctx, "config/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-events
	_, err = root.Put(ctx, "config/color", "blue")
	must(err)
	fmt.Printf("ann hears: %s\n", (<-events).Events[0].Kv.Value)

	_, err = root.AuthDisable(ctx)
	must(err)
	for _, name := range []string{"root", "ann"} {
		_, err = nobody.UserDelete(ctx, name)
		must(err)
	}
	_, err = nobody.RoleDelete(ctx, "config")
	must(err)
}
