package livestate

import (
	"context"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
)

// Host is what every query can use of engine/host. A package that needs more embeds it in an interface of its own.
type Host interface {
	Resources() []*drift.Resource
	Owner(path string) *drift.Resource
	Tree() files.Tree
	ReadSettings(path string) ([]byte, error)
	Glob(pattern string) ([]string, error)
	IsMasked(unit string) bool
	IsWanted(target, unit string) bool
	Readback(name string) (Readback, error)
}

// Writer is the same for effects.
type Writer interface {
	Host
	ChangeFiles(ctx context.Context, res *drift.Resource, subject, target string, perform func(context.Context) error) error
	ChangeKernel(ctx context.Context, res *drift.Resource, subject, target string, perform func(context.Context) error) error
	WriteTree() files.WriteTree
	MakeParent(path string) error
	Rewrite(path string, edit func(string) string) error
	RecordReadback(name, input, output string) error
	RunTool(ctx context.Context, argv ...string) error
	ReloadManager(ctx context.Context) error
}
