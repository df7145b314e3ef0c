namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>
/// Does the same as rte_mempool_get and rte_mempool_put, which are inline functions in C, for one object. It uses the lcore's cache. An
/// empty cache is filled from the shared store, and a full one is emptied into it, many objects at once.
/// </summary>
internal static unsafe class MempoolCalls
{
    /// <summary>Takes an object from a pool.</summary>
    /// <param name="ops">The pool's functions.</param>
    /// <param name="cache">The cache of the calling thread; null for none.</param>
    /// <param name="taken">The object.</param>
    /// <returns>False if there is none.</returns>
    public static bool TryGet(Mempool* pool, MempoolOps* ops, MempoolCache* cache, out void* taken)
    {
        void* one = null;
        if (cache == null)
        {
            bool got = ops->Dequeue(pool, &one, 1) >= 0;
            taken = one;
            return got;
        }
        // Length never exceeds the threshold, which is below the cache's capacity; Size is at most half of the capacity.
        if (cache->Length == 0)
        {
            if (ops->Dequeue(pool, Objects(cache), cache->Size) >= 0)
            {
                cache->Length = cache->Size;
            }
            else if (ops->Dequeue(pool, Objects(cache), 1) >= 0)
            {
                cache->Length = 1;
            }
            else
            {
                taken = null;
                return false;
            }
        }
        taken = Objects(cache)[--cache->Length];
        return true;
    }

    /// <summary>Returns an object to a pool.</summary>
    public static void Put(Mempool* pool, MempoolOps* ops, MempoolCache* cache, void* given)
    {
        if (cache == null)
        {
            _ = ops->Enqueue(pool, &given, 1);
            return;
        }
        if (cache->Length >= cache->FlushThreshold)
        {
            // The store has space for all objects, so this cannot fail.
            _ = ops->Enqueue(pool, Objects(cache), cache->Length);
            cache->Length = 0;
        }
        Objects(cache)[cache->Length++] = given;
    }

    private static void** Objects(MempoolCache* cache) => (void**)((byte*)cache + MempoolCache.ObjectsOffset);
}
