package format

import "sync"

// Text is the content of a file with what parsers have made of it, so that all its entries share that work.
type Text struct {
	Bytes []byte
	memos sync.Map
}

// Memo returns the result of parse, which runs once for each key of a text. Callers must not change the result.
func Memo[T any](t *Text, key any, parse func() T) T {
	once, _ := t.memos.LoadOrStore(key, sync.OnceValue(parse))
	return once.(func() T)()
}

// OtherValueStays is the note for an absent key that has another value than the declared one.
const OtherValueStays = "the key stays with another value; omit value to remove it whatever its value is"
