package main

import (
	"context"
	"os"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// A cloud volume takes about this long for a read, and serves many at once.
const readLatency = time.Millisecond

// A slowFile passes its calls on to an image. A loop device on top of it is a disk with latency.
type slowFile struct {
	fs.Inode
	image *os.File
}

// serveSlowly mounts a folder whose one file, "image", is the given image, until the program exits.
func serveSlowly(image, folder string) {
	file := &slowFile{image: must(os.OpenFile(image, os.O_RDWR, 0))}
	root := &fs.Inode{}
	must(fs.Mount(folder, root, &fs.Options{
		MountOptions: fuse.MountOptions{
			DirectMountStrict: true,
			// Without this, the loop device would serve one read at a time.
			ExtraCapabilities: fuse.CAP_ASYNC_DIO,
			MaxBackground:     64,
			MaxWrite:          1 << 20,
		},
		OnAdd: func(ctx context.Context) {
			root.AddChild("image", root.NewPersistentInode(ctx, file, fs.StableAttr{}), false)
		},
	}))
	emit(fields{"type": "ready"})
	select {}
}

func (f *slowFile) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode = syscall.S_IFREG | 0o600
	out.Size = uint64(must(f.image.Stat()).Size())
	return fs.OK
}

func (f *slowFile) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO, fs.OK
}

func (f *slowFile) Read(_ context.Context, _ fs.FileHandle, into []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	time.Sleep(readLatency)
	return fuse.ReadResultFd(f.image.Fd(), at, len(into)), fs.OK
}

func (f *slowFile) Write(_ context.Context, _ fs.FileHandle, data []byte, at int64) (uint32, syscall.Errno) {
	written, err := f.image.WriteAt(data, at)
	return uint32(written), fs.ToErrno(err)
}

// Fsync does nothing, because the image need not outlast the storm.
func (f *slowFile) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	return fs.OK
}
