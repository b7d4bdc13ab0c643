package codecache

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/tetratelabs/wazero"
)

// oneFunction is the module (module (func (export "f"))).
const oneFunction = "\x00asm\x01\x00\x00\x00" + "\x01\x04\x01\x60\x00\x00" + "\x03\x02\x01\x00" + "\x07\x05\x01\x01f\x00\x00" + "\x0a\x04\x01\x02\x00\x0b"

// RunsNativeCode reports whether wazero uses its compiler in this process. Without executable memory or a suitable CPU it
// falls back to its interpreter, which ignores the cache and would run an outline's empty functions.
//
// wazero has no API for its choice, but the type of a function shows it. An unknown type counts as the interpreter, which is safe.
var RunsNativeCode = sync.OnceValue(func() bool {
	ctx := context.Background()
	r := wazero.NewRuntime(ctx)
	defer r.Close(ctx)
	m, err := r.Instantiate(ctx, []byte(oneFunction))
	return err == nil && strings.HasPrefix(fmt.Sprintf("%T", m.ExportedFunction("f")), "*wazevo.")
})
