// The closed loop that etcd.go and nats.go share.
package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	servers = flag.String("servers", "", "host:port of each member, with commas")
	clients = flag.Int("clients", 16, "requests under way")
	keys    = flag.Int("keys", 1000, "keys or subjects, drawn uniformly")
	warmup  = flag.Float64("warmup", 1, "seconds that are not measured")
	seconds = flag.Float64("seconds", 2, "seconds that are measured")
)

func members() []string {
	flag.Parse()
	return strings.Split(*servers, ",")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func cpuSeconds() float64 {
	var used syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return float64(used.Utime.Nano()+used.Stime.Nano()) / 1e9
}

// measure prints operations per second, CPU seconds per operation, and the operations including the warm-up.
func measure(request func(client, key int, value int64) error) {
	var done int64
	for client := 0; client < *clients; client++ {
		go func(client int) {
			random := rand.New(rand.NewSource(int64(client)))
			for {
				check(request(client, random.Intn(*keys), random.Int63n(100000)))
				atomic.AddInt64(&done, 1)
			}
		}(client)
	}
	time.Sleep(time.Duration(*warmup * 1e9))
	before, began, cpu := atomic.LoadInt64(&done), time.Now(), cpuSeconds()
	time.Sleep(time.Duration(*seconds * 1e9))
	all := atomic.LoadInt64(&done)
	count := float64(all - before)
	fmt.Println(count/time.Since(began).Seconds(), (cpuSeconds()-cpu)/count, all)
}
