// Command stress uses the parts of Go that depend on how functions are entered, left and resumed, and prints what it computes.
package main

import (
	"runtime"
	"slices"
	"strconv"
	"sync"
)

type tree struct {
	left, right *tree
	text        string
}

func grow(depth, n int) *tree {
	if depth == 0 {
		return nil
	}
	return &tree{grow(depth-1, 2*n), grow(depth-1, 2*n+1), strconv.Itoa(n)}
}

func (t *tree) Sum() int {
	if t == nil {
		return 1
	}
	n, _ := strconv.Atoi(t.text)
	return 3*t.left.Sum() + n ^ t.right.Sum()
}

// deep moves its stack many times, with pointers into it.
func deep(n int, above *[40]int) int {
	var frame [40]int
	frame[n%40] = above[(n+1)%40] + n
	if n == 0 {
		runtime.GC()
		return frame[0]
	}
	return deep(n-1, &frame) + frame[n%40]
}

func recovered(f func()) (text string) {
	defer func() {
		deep(300, new([40]int))
		text = recover().(error).Error()
	}()
	f()
	return "no panic"
}

var (
	nothing *tree
	zero    int
	boxed   any
)

func main() {
	sums := make(chan int)
	var running sync.WaitGroup
	for worker := range 4 {
		running.Go(func() {
			kept := map[string]*tree{}
			for round := range 100 {
				kept[strconv.Itoa(round%23)] = grow(10, worker+round)
				boxed = kept[strconv.Itoa(round*7%23)]
				sums <- boxed.(interface{ Sum() int }).Sum()
			}
			sums <- deep(3000, new([40]int))
		})
	}
	go func() { running.Wait(); close(sums) }()
	var all []int
	for sum := range sums {
		all = append(all, sum)
	}
	for _, sum := range slices.Backward(slices.Sorted(slices.Values(all))) {
		println(sum, int8(sum) < 3, uint32(sum)>>3, -sum/7, strconv.FormatFloat(float64(sum)/3, 'g', -1, 64))
	}
	println(recovered(func() { nothing.text = "a" }))
	println(recovered(func() { all[len(all)+zero]++ }))
	println(recovered(func() { all[0] /= zero }))
	println(recovered(func() { _ = boxed.(string) }))
	panic("the end")
}
