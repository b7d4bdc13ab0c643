package owntype

import (
	"fmt"

	"gyrum.ai/engine/plugin/lock"
)

// signatureSuffix is what minisign appends to the name of the file that it signs.
const signatureSuffix = ".minisig"

// checkSignatures checks that one of the lock's keys has signed each module. Changed and Modules use the bytes that were checked here.
func (t *Type) checkSignatures(l *lock.Lock) {
	var keys []lock.Key
	for _, text := range l.Keys {
		if k, err := lock.ParseKey(text); err == nil { // lock.Parse refuses invalid keys
			keys = append(keys, k)
		}
	}
	t.Signed = map[string]string{}
	for _, file := range []string{"observe.wasm", "apply.wasm"} {
		module, err := t.readModule(file)
		if err != nil {
			t.wrong(file, "its signature cannot be verified: %v", err)
			continue
		}
		t.verified[file] = module
		signature, err := t.catalog.read(t.path(file+signatureSuffix), maxText)
		if err != nil {
			t.wrong(file+signatureSuffix, "%s has keys, so the modules must be signed (minisign -S -m %s): %v", lock.Name, t.path(file), err)
			continue
		}
		comment, by, err := lock.Verify(keys, module, signature)
		if err != nil {
			t.wrong(file+signatureSuffix, "%v", err)
			continue
		}
		t.Signed[file] = fmt.Sprintf("key %s, %q", by, comment)
	}
}
